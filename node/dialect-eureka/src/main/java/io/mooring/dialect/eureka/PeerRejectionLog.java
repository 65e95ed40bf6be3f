package io.mooring.dialect.eureka;

import io.mooring.api.error.WireError;
import io.mooring.dialect.DialectLoop;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs the replicated writes that Mooring rejects. Peers do not report these rejections,
 * so this is the only indication of why an instance is missing from Mooring. Confined to its event
 * loop.
 */
final class PeerRejectionLog {

  private static final Logger LOG = LoggerFactory.getLogger(PeerRejectionLog.class);

  /**
   * Each instance is logged at most once per period, because a peer resends a rejected instance
   * after every heartbeat.
   */
  private static final long PERIOD_NS = TimeUnit.MINUTES.toNanos(10);

  private static final int MAX_LINES_PER_PERIOD = 200;
  private static final int MAX_NAME_CHARS = 200;

  private final DialectLoop loop;
  private final Set<String> logged = new HashSet<>();
  private long periodStartNs;

  PeerRejectionLog(DialectLoop loop) {
    this.loop = loop;
    this.periodStartNs = loop.nowNs();
  }

  /** Records a rejection for an instance, identified as {@code APP/id}. */
  void add(String instance, WireError reason) {
    loop.countPeerRejection();
    if (loop.nowNs() - periodStartNs >= PERIOD_NS) {
      periodStartNs = loop.nowNs();
      logged.clear();
    }
    String name = instance.substring(0, Math.min(instance.length(), MAX_NAME_CHARS));
    if (logged.size() < MAX_LINES_PER_PERIOD && logged.add(name)) {
      LOG.warn(
          "eureka: rejected a replicated write for {}: {}",
          name.replaceAll("\\p{Cc}", " "),
          reason.text());
    }
  }
}
