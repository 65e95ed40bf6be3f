package io.mooring.outage;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.eventloop.Clock;
import io.mooring.outage.DeferralPolicy.Outage;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import io.mooring.raft.RegionView;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * This member's record of recent periods in which the cluster left clients without responses. Every
 * member keeps its own record, so a new leader knows what happened before its election. The record
 * is not stored, so after a restart it begins with this member's own downtime.
 *
 * <p>An outage is a period in which there is no leader, this process is paused or restarting, or
 * another member is disconnected or has its client ports closed. A read replica counts while {@link
 * MemberLinks#replicas} lists it as stopped or lost. {@link DeferralPolicy} determines when the
 * affected clients are expected back.
 *
 * <p>Updated by one loop, and readable from any thread.
 */
public final class OutageHistory {

  /** The key for a cluster-wide outage. No member has this ID. */
  private static final long CLUSTER = 0;

  /** Maximum number of past outages to keep. If a link flaps, the oldest are dropped. */
  private static final int MAX_PAST_OUTAGES = 1_000;

  private final Clock clock;
  private final Consensus consensus;
  private final MemberLinks links;
  private final Supplier<List<Member>> members;
  private final long memberId;
  private final long minPauseNs;

  /**
   * When each ongoing outage began, keyed by the unavailable member's ID or by {@link #CLUSTER}.
   */
  private final Map<Long, Long> ongoing = new HashMap<>();

  private final List<Outage> pastOutages = new ArrayList<>();
  private boolean hasKnownLeader;
  private long downSinceNs;

  private volatile boolean starting;
  private volatile List<Outage> recent = List.of();
  private volatile int disconnectedMembers;

  /**
   * Creates an empty record for a member that has just started.
   *
   * @param members supplies the cluster's members, which may include this one
   * @param minPauseNs the shortest pause that counts as an outage
   */
  public OutageHistory(
      Clock clock,
      Consensus consensus,
      MemberLinks links,
      Supplier<List<Member>> members,
      long memberId,
      long minPauseNs) {
    this.clock = clock;
    this.consensus = consensus;
    this.links = links;
    this.members = members;
    this.memberId = memberId;
    this.minPauseNs = minPauseNs;
    this.downSinceNs = clock.nowNs();
  }

  /**
   * Keeps this startup from counting as an outage of unknown length, after a read replica's
   * promotion. The replicas' clients were rejected promptly and have not backed off, and those that
   * were lost with the members will not return. Must be called before the first {@link #observe}.
   */
  public void skipStartupGracePeriod() {
    hasKnownLeader = true;
  }

  /**
   * Records how long ago the previous run ended. Otherwise only the startup itself counts as an
   * outage. Must be called before {@link #onStartup}.
   */
  public void restoreDowntime(long lengthNs) {
    downSinceNs = clock.nowNs() - lengthNs;
  }

  /**
   * Counts this member as unavailable until {@link #onClientPortsOpened}, as the other members do.
   * It may become the leader before its own clients are back. Must be called before the first
   * {@link #observe}.
   */
  public void onStartup() {
    ongoing.put(memberId, downSinceNs);
    starting = true;
  }

  /** Ends the outage that {@link #onStartup} began. Any thread. */
  public void onClientPortsOpened() {
    starting = false;
  }

  /**
   * Returns when a member or read replica became unavailable, or null if it is available. Must be
   * called on the updating loop.
   */
  public @Nullable Long unavailableSinceNs(long processId) {
    return ongoing.get(processId);
  }

  /** Returns the number of other members that this one is not connected to. */
  public int disconnectedMembers() {
    return disconnectedMembers;
  }

  /**
   * Returns the time since the last clients were expected back from an outage. Outages shorter than
   * {@code minLengthNs} are ignored.
   *
   * @return 0 while some clients may still be away, or {@link Long#MAX_VALUE} if there has been no
   *     such outage recently
   */
  public long sinceClientsBackNs(long minLengthNs) {
    long nowNs = clock.nowNs();
    long sinceNs = Long.MAX_VALUE;
    for (Outage outage : recent) {
      if (outage.lengthNs() >= minLengthNs) {
        sinceNs = Math.min(sinceNs, Math.max(0, nowNs - outage.clientsBackAtNs()));
      }
    }
    return sinceNs;
  }

  /** Returns the ongoing outages, and the past ones that may still grant a grace period. */
  public List<Outage> recent() {
    return recent;
  }

  /** Returns the regions, and their recent cuts. */
  public RegionView regions() {
    return links.regions();
  }

  /** Records a pause that the {@link PauseDetector} has detected, and that has just ended. */
  public void onPause(long lengthNs) {
    if (hasKnownLeader && lengthNs >= minPauseNs) {
      long nowNs = clock.nowNs();
      pastOutages.add(Outage.ofCluster(nowNs - lengthNs, nowNs));
      publish(nowNs);
    }
  }

  /**
   * Checks the leader and the peer connections. Called on every tick once the member is serving.
   */
  public void observe() {
    long nowNs = clock.nowNs();
    long leaderId = consensus.status().leaderId();
    if (!hasKnownLeader && leaderId == memberId) {
      // No other member was leader when this one started, so all members may have been down for a
      // long time.
      pastOutages.add(Outage.ofUnknownLength(nowNs));
    }
    hasKnownLeader |= leaderId != 0;

    Set<Long> failing = unavailableMembers();
    disconnectedMembers = (int) failing.stream().filter(id -> links.connectedNs(id) < 0).count();
    for (ReplicaStatus replica : links.replicas()) {
      if (replica.getState() == ReplicaStatus.State.STOPPED
          || replica.getState() == ReplicaStatus.State.LOST) {
        failing.add(replica.getId());
      }
    }
    if (starting) {
      failing.add(memberId);
    }
    if (leaderId == 0) {
      failing.add(CLUSTER);
    }
    for (Map.Entry<Long, Long> began : ongoing.entrySet()) {
      if (!failing.contains(began.getKey())) {
        pastOutages.add(outage(began.getKey(), began.getValue(), nowNs));
      }
    }
    ongoing.keySet().retainAll(failing);
    failing.forEach(source -> ongoing.putIfAbsent(source, nowNs));
    publish(nowNs);
  }

  /**
   * Returns the other members that are not serving clients. A member that has never published its
   * client URLs has no clients, and is ignored.
   */
  private Set<Long> unavailableMembers() {
    Set<Long> unavailable = new HashSet<>();
    for (Member member : members.get()) {
      boolean hasClients = member.getID() != memberId && member.getClientURLsCount() > 0;
      if (hasClients && !links.servesClients(member.getID())) {
        unavailable.add(member.getID());
      }
    }
    return unavailable;
  }

  private void publish(long nowNs) {
    pastOutages.removeIf(
        outage -> nowNs - outage.clientsBackAtNs() >= DeferralPolicy.MAX_DEFERRAL_NS);
    pastOutages.subList(0, Math.max(0, pastOutages.size() - MAX_PAST_OUTAGES)).clear();
    List<Outage> all = new ArrayList<>(pastOutages);
    ongoing.forEach((source, beganNs) -> all.add(outage(source, beganNs, nowNs)));
    recent = List.copyOf(all);
  }

  /** Returns an outage that has lasted until {@code untilNs}. */
  private static Outage outage(long source, long beganNs, long untilNs) {
    return source == CLUSTER
        ? Outage.ofCluster(beganNs, untilNs)
        : Outage.ofMember(beganNs, untilNs);
  }
}
