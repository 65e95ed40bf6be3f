package io.mooring.peer;

import io.mooring.eventloop.Loop;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs warnings that other processes cause. A refused member connects again several times a second,
 * for as long as it runs, so the same text is logged only once in five minutes. Confined to one
 * loop.
 */
final class PeerWarnings {

  private static final Logger LOG = LoggerFactory.getLogger(PeerWarnings.class);

  private static final long REPEAT_NS = TimeUnit.MINUTES.toNanos(5);

  /** Strangers choose parts of the texts, so the oldest ones are forgotten. */
  private static final int MAX_TEXTS = 100;

  private final Loop loop;

  /** When each text was logged last, the oldest first. */
  private final Map<String, Long> loggedAtNs = new LinkedHashMap<>();

  PeerWarnings(Loop loop) {
    this.loop = loop;
  }

  void warn(String text) {
    long nowNs = loop.nowNs();
    Long lastNs = loggedAtNs.get(text);
    if (lastNs != null && nowNs - lastNs < REPEAT_NS) {
      LOG.debug("again: {}", text);
      return;
    }
    loggedAtNs.remove(text);
    if (loggedAtNs.size() >= MAX_TEXTS) {
      loggedAtNs.remove(loggedAtNs.keySet().iterator().next());
    }
    loggedAtNs.put(text, nowNs);
    LOG.warn("{}", text);
  }

  /** Makes every text news again, because the trouble is over. */
  void forget() {
    loggedAtNs.clear();
  }
}
