package io.mooring.outage;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.eventloop.Clock;
import io.mooring.outage.HoldPolicy.Outage;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/**
 * The recent times in which the cluster has left clients without answers, as this member saw them.
 * Each member keeps its own record, so a new leader knows what happened before its election.
 *
 * <p>An outage is a time in which another member is disconnected or has its client ports closed, a
 * time without a leader, or a pause of this process. The {@link HoldPolicy} says when its clients
 * are back.
 *
 * <p>One loop makes the observations; any thread may read them.
 */
public final class Outages {

  /** The key of the outage that concerns all members. No member has this id. */
  private static final long CLUSTER = 0;

  /** A link that flaps forgets its oldest outages beyond this number. */
  private static final int MAX_ENDED = 1_000;

  private final Clock clock;
  private final Consensus consensus;
  private final MemberLinks links;
  private final Supplier<List<Member>> members;
  private final long memberId;
  private final long minPauseNs;

  /** When each current outage began: by the id of the silent member, or {@link #CLUSTER}. */
  private final Map<Long, Long> ongoing = new HashMap<>();

  private final List<Outage> ended = new ArrayList<>();
  private boolean hasKnownLeader;

  private volatile List<Outage> recent = List.of();
  private volatile int silentMembers;

  /**
   * Begins the record of a member that has started.
   *
   * @param members returns the members of the cluster, with or without this one
   * @param minPauseNs a shorter pause is no outage
   */
  public Outages(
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
  }

  /** Returns the number of other members to which this one has no link. */
  public int silentMembers() {
    return silentMembers;
  }

  /**
   * Returns for how long the clients of all outages of some length have been back.
   *
   * @return 0 while some may still be away; {@link Long#MAX_VALUE} without such a recent outage
   */
  public long sinceReturnNs(long minLengthNs) {
    long nowNs = clock.nowNs();
    long sinceNs = Long.MAX_VALUE;
    for (Outage outage : recent) {
      if (outage.lengthNs() >= minLengthNs) {
        sinceNs = Math.min(sinceNs, Math.max(0, nowNs - outage.returnNs()));
      }
    }
    return sinceNs;
  }

  /** Returns the current outages, and those that may still give a grace. */
  public List<Outage> recent() {
    return recent;
  }

  /** Records a pause that the {@link PauseDetector} has found, and that has ended now. */
  public void paused(long lengthNs) {
    if (hasKnownLeader && lengthNs >= minPauseNs) {
      long nowNs = clock.nowNs();
      ended.add(Outage.ofCluster(nowNs - lengthNs, nowNs));
      publish(nowNs);
    }
  }

  /** Looks at the leader and the links. Called on each tick, once the member serves. */
  public void observe() {
    long nowNs = clock.nowNs();
    long leaderId = consensus.status().leaderId();
    if (!hasKnownLeader && leaderId == memberId) {
      // No other member led when this one started, so all may have been down for long.
      ended.add(Outage.ofUnknownLength(nowNs));
    }
    hasKnownLeader |= leaderId != 0;

    Set<Long> failing = unavailableMembers();
    silentMembers = (int) failing.stream().filter(id -> links.connectedNs(id) < 0).count();
    if (leaderId == 0) {
      failing.add(CLUSTER);
    }
    for (Map.Entry<Long, Long> began : ongoing.entrySet()) {
      if (!failing.contains(began.getKey())) {
        ended.add(outage(began.getKey(), began.getValue(), nowNs));
      }
    }
    ongoing.keySet().retainAll(failing);
    failing.forEach(source -> ongoing.putIfAbsent(source, nowNs));
    publish(nowNs);
  }

  /** A member that has never published its URLs has no clients. */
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
    ended.removeIf(outage -> nowNs - outage.returnNs() >= HoldPolicy.MAX_HOLD_NS);
    ended.subList(0, Math.max(0, ended.size() - MAX_ENDED)).clear();
    List<Outage> all = new ArrayList<>(ended);
    ongoing.forEach((source, beganNs) -> all.add(outage(source, beganNs, nowNs)));
    recent = List.copyOf(all);
  }

  /** Describes an outage that has lasted until some time. */
  private static Outage outage(long source, long beganNs, long untilNs) {
    return source == CLUSTER
        ? Outage.ofCluster(beganNs, untilNs)
        : Outage.ofMember(beganNs, untilNs);
  }
}
