package io.mooring.peer;

import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.internalpb.ReplicaStatus.State;
import io.mooring.base.Limits;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;

/**
 * What a member knows about the read replicas, all of which comes from their pings.
 *
 * <p>A replica that has served clients stays listed for a while after it disconnects, because those
 * clients get a grace period (G2). It is dropped early if its successor serves at the same address.
 * Confined to the Raft event loop, except for {@link #list}.
 */
final class ConnectedReplicas {
  /** Long enough for a restart, but too short to keep dead instances listed after a scale-in. */
  private static final long STOPPED_RETENTION_NS = TimeUnit.SECONDS.toNanos(15);

  /** As long as the clients of an unresponsive member are expected back. */
  private static final long LOST_RETENTION_NS = TimeUnit.MINUTES.toNanos(5);

  /** Bounds the entries that replicas in a crash loop leave behind. */
  private static final int MAX_ENTRIES = 4 * Limits.READ_REPLICAS;

  private record Entry(ReplicaStatus status, long pingedNs) {}

  private final Loop loop;
  private final LongPredicate isResponsive;
  private final CoalescingTask nextCheck;
  private final Map<Long, Entry> entries = new LinkedHashMap<>();
  private volatile List<ReplicaStatus> published = List.of();

  ConnectedReplicas(Loop loop, long checkIntervalNs, LongPredicate isResponsive) {
    this.loop = loop;
    this.isResponsive = isResponsive;
    this.nextCheck = CoalescingTask.after(loop, checkIntervalNs, this::update);
  }

  /** Returns the replicas, in the order in which they first connected. Thread-safe. */
  List<ReplicaStatus> list() {
    return published;
  }

  void onPing(ReplicaStatus status) {
    Entry previous = entries.get(status.getId());
    boolean wasServing = previous != null && previous.status.getState() == State.SERVING;
    // Replicas that already serve may share a name and a load balancer's URL with a lost one.
    if (status.getState() == State.SERVING && !wasServing) {
      entries.values().removeIf(entry -> isPredecessor(entry.status, status));
    }
    entries.put(status.getId(), new Entry(status, loop.nowNs()));
    update();
  }

  private boolean isPredecessor(ReplicaStatus earlier, ReplicaStatus later) {
    return !isResponsive.test(earlier.getId())
        && earlier.getName().equals(later.getName())
        && earlier.getClientUrlsList().equals(later.getClientUrlsList());
  }

  private void update() {
    boolean full = entries.size() > MAX_ENTRIES;
    entries
        .values()
        .removeIf(entry -> !isResponsive.test(entry.status.getId()) && (full || isExpired(entry)));
    published = entries.values().stream().map(entry -> current(entry.status)).toList();
    if (!entries.isEmpty()) {
      nextCheck.schedule();
    }
  }

  private boolean isExpired(Entry entry) {
    long retentionNs =
        switch (entry.status.getState()) {
          case SERVING, LOST -> LOST_RETENTION_NS;
          case STOPPED -> STOPPED_RETENTION_NS;
          case STARTING, UNRECOGNIZED -> 0;
        };
    return loop.nowNs() - entry.pingedNs >= retentionNs;
  }

  private ReplicaStatus current(ReplicaStatus reported) {
    return reported.getState() == State.SERVING && !isResponsive.test(reported.getId())
        ? reported.toBuilder().setState(State.LOST).build()
        : reported;
  }
}
