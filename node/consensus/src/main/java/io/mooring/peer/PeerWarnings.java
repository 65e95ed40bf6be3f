package io.mooring.peer;

import io.mooring.base.LogThrottle;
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

  /** By text; the one that was logged longest ago comes first. */
  private final Map<String, LogThrottle> throttles = new LinkedHashMap<>();

  PeerWarnings(Loop loop) {
    this.loop = loop;
  }

  void warn(String text) {
    LogThrottle throttle = throttles.computeIfAbsent(text, first -> new LogThrottle(REPEAT_NS));
    if (!throttle.tryAcquire(loop.nowNs())) {
      LOG.debug("repeated: {}", text);
      return;
    }
    throttles.remove(text);
    if (throttles.size() >= MAX_TEXTS) {
      throttles.remove(throttles.keySet().iterator().next());
    }
    throttles.put(text, throttle);
    LOG.warn("{}", text);
  }

  /** Makes every text news again, because the trouble is over. */
  void forget() {
    throttles.clear();
  }
}
