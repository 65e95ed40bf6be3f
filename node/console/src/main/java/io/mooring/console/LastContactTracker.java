package io.mooring.console;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.eventloop.Loop;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tracks when this member was last connected to each other member. It samples even while no page is
 * open, so that a page can show how long a member has been down. One event loop samples, and any
 * thread may read.
 */
public final class LastContactTracker {

  private static final long SAMPLE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  private final Consensus consensus;
  private final MemberLinks links;
  private final LongSupplier clockNs;
  private volatile Map<Long, Long> connectedAtNs = Map.of();

  public LastContactTracker(Consensus consensus, MemberLinks links, LongSupplier clockNs) {
    this.consensus = consensus;
    this.links = links;
    this.clockNs = clockNs;
  }

  /** Starts sampling the connections periodically, until the event loop closes. */
  public void startSampling(Loop loop) {
    var _ =
        loop.alignedTimer(
            SAMPLE_INTERVAL_NS,
            () -> {
              sample();
              startSampling(loop);
            });
  }

  /**
   * Returns the time since a member was last connected; empty if it has not been connected since
   * startup.
   */
  OptionalLong sinceLastContactNs(long memberId) {
    Long atNs = connectedAtNs.get(memberId);
    return atNs == null ? OptionalLong.empty() : OptionalLong.of(clockNs.getAsLong() - atNs);
  }

  private void sample() {
    Map<Long, Long> next = new HashMap<>();
    for (Member member : consensus.view().members().list()) {
      long id = member.getID();
      if (links.connectedNs(id) >= 0) {
        next.put(id, clockNs.getAsLong());
      } else if (connectedAtNs.containsKey(id)) {
        next.put(id, connectedAtNs.get(id));
      }
    }
    connectedAtNs = next;
  }
}
