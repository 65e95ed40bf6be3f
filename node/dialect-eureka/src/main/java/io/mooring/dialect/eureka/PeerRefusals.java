package io.mooring.dialect.eureka;

import io.mooring.api.error.WireError;
import io.mooring.dialect.DialectLoop;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts and logs what is refused of a peer. The peer tells no one, so only this shows why an
 * instance is missing here. Confined to its loop.
 */
final class PeerRefusals {

  private static final Logger LOG = LoggerFactory.getLogger(PeerRefusals.class);

  /** A peer sends a refused instance again after each heartbeat. It is logged once in a period. */
  private static final long PERIOD_NS = TimeUnit.MINUTES.toNanos(10);

  private static final int MAX_LINES_IN_PERIOD = 200;
  private static final int MAX_NAME_CHARS = 200;

  private final DialectLoop loop;
  private final Set<String> logged = new HashSet<>();
  private long periodStartNs;

  PeerRefusals(DialectLoop loop) {
    this.loop = loop;
    this.periodStartNs = loop.nowNs();
  }

  /** Records a refusal for an instance, which is named as {@code APP/id}. */
  void add(String instance, WireError reason) {
    loop.countPeerRefusal();
    if (loop.nowNs() - periodStartNs >= PERIOD_NS) {
      periodStartNs = loop.nowNs();
      logged.clear();
    }
    String name = instance.substring(0, Math.min(instance.length(), MAX_NAME_CHARS));
    if (logged.size() < MAX_LINES_IN_PERIOD && logged.add(name)) {
      LOG.warn(
          "eureka: rejected a replicated write for {}: {}",
          name.replaceAll("\\p{Cc}", " "),
          reason.text());
    }
  }
}
