package io.mooring.peer;

import io.mooring.base.LogThrottle;
import io.mooring.eventloop.Loop;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs warnings caused by other processes. A rejected member reconnects several times per second
 * for as long as it runs, so each distinct message is logged at most once every five minutes.
 * Confined to one event loop.
 */
final class PeerWarnings {

  private static final Logger LOG = LoggerFactory.getLogger(PeerWarnings.class);

  private static final long LOG_INTERVAL_NS = TimeUnit.MINUTES.toNanos(5);

  /** Untrusted peers control parts of the messages, so the oldest are evicted beyond this limit. */
  private static final int MAX_TRACKED_MESSAGES = 100;

  private final Loop loop;

  /** Keyed by message, least recently logged first. */
  private final Map<String, LogThrottle> throttles = new LinkedHashMap<>();

  PeerWarnings(Loop loop) {
    this.loop = loop;
  }

  void warn(String text) {
    LogThrottle throttle =
        throttles.computeIfAbsent(text, first -> new LogThrottle(LOG_INTERVAL_NS));
    if (!throttle.tryAcquire(loop.nowNs())) {
      LOG.debug("repeated: {}", text);
      return;
    }
    throttles.remove(text);
    if (throttles.size() >= MAX_TRACKED_MESSAGES) {
      throttles.remove(throttles.keySet().iterator().next());
    }
    throttles.put(text, throttle);
    LOG.warn("{}", text);
  }

  /** Resets the throttling once the problem has cleared, so that a recurrence is logged. */
  void reset() {
    throttles.clear();
  }
}
