package io.mooring.lease;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.eventloop.Loop;
import io.mooring.raft.Consensus;
import io.mooring.raft.MemberLinks;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;

/**
 * The recent times in which the cluster has left clients without answers, as this member saw them.
 * Each member keeps its own record, so a new leader knows what happened before its election.
 *
 * <p>The clients of other registries do not return the moment an outage ends. They stay with one
 * member, wait minutes for its answer, and double their pause after each request that hangs. Such a
 * pause is at most one interval longer than the outage so far, which gives each outage a time by
 * which its clients are back:
 *
 * <pre>
 *   outage                        its clients are back             but at the latest
 *   no link to another member     its length after its end         5 minutes after its beginning
 *   no leader, or a pause of      its length after its end         5 minutes after its end
 *     this process
 *   a start without a leader      5 minutes after its end: its length is unknown
 * </pre>
 *
 * <p>The limit for a silent member counts from the beginning, since its clients can turn to others.
 *
 * <p>Times are those of {@link #nowNs}. Confined to the event loop of {@link LeaseExpiry}, unless a
 * method says otherwise.
 */
public final class Outages {

  /** It covers the three minutes for which Spring's Eureka client waits for an answer. */
  static final long MAX_RETURN_NS = TimeUnit.MINUTES.toNanos(5);

  /** The key of the outage that concerns all members. No member has this id. */
  private static final long CLUSTER = 0;

  /** A link that flaps forgets its oldest outages beyond this number. */
  private static final int MAX_ENDED = 1_000;

  /**
   * An outage.
   *
   * @param beganNs when this member noticed it
   * @param lengthNs so far
   * @param returnNs when its clients are back; it may move while the outage lasts
   */
  record Outage(long beganNs, long lengthNs, long returnNs) {}

  private final Loop loop;
  private final Consensus consensus;
  private final MemberLinks links;
  private final Supplier<List<Member>> members;
  private final long memberId;
  private final long minPauseNs;

  /** When each current outage began: by the id of the silent member, or {@link #CLUSTER}. */
  private final Map<Long, Long> ongoing = new HashMap<>();

  private final List<Outage> ended = new ArrayList<>();
  private boolean hasKnownLeader;
  private long observedNs;

  private final AtomicLong skippedNs = new AtomicLong();
  private volatile List<Outage> recent = List.of();
  private volatile int silentMembers;

  /**
   * Begins the record of a member that has started.
   *
   * @param members returns the members of the cluster, with or without this one
   * @param minPauseNs a longer time between two calls of {@link #observe} is a pause
   */
  public Outages(
      Loop loop,
      Consensus consensus,
      MemberLinks links,
      Supplier<List<Member>> members,
      long memberId,
      long minPauseNs) {
    this.loop = loop;
    this.consensus = consensus;
    this.links = links;
    this.members = members;
    this.memberId = memberId;
    this.minPauseNs = minPauseNs;
  }

  /** Returns the number of other members to which this one has no link. Any thread. */
  public int silentMembers() {
    return silentMembers;
  }

  /**
   * Returns for how long the clients of all outages of some length have been back. Any thread.
   *
   * @return 0 while some may still be away; {@link Long#MAX_VALUE} without such a recent outage
   */
  public long sinceReturnNs(long minLengthNs) {
    long nowNs = nowNs();
    long sinceNs = Long.MAX_VALUE;
    for (Outage outage : recent) {
      if (outage.lengthNs >= minLengthNs) {
        sinceNs = Math.min(sinceNs, Math.max(0, nowNs - outage.returnNs));
      }
    }
    return sinceNs;
  }

  /** Returns the loop's time, plus what tests have {@link #skip skipped}. Any thread. */
  long nowNs() {
    return loop.nowNs() + skippedNs.get();
  }

  /** Returns the current outages, and those whose clients were back less than 5 minutes ago. */
  List<Outage> recent() {
    return recent;
  }

  /** Lets time pass at once, in which the current outages go on. */
  void skip(long ns) {
    observe();
    skippedNs.addAndGet(ns);
    observedNs += ns;
    observe();
  }

  /** Looks at the leader and the links. Called on each tick, once the member serves. */
  void observe() {
    long nowNs = nowNs();
    long leaderId = consensus.status().leaderId();
    if (hasKnownLeader && nowNs - observedNs > minPauseNs) {
      ended.add(outage(CLUSTER, observedNs, nowNs));
    }
    observedNs = nowNs;
    if (!hasKnownLeader && leaderId == memberId) {
      // No other member led when this one started, so all may have been down for long.
      ended.add(new Outage(nowNs, 0, nowNs + MAX_RETURN_NS));
    }
    hasKnownLeader |= leaderId != 0;

    Set<Long> failing = unlinkedMembers();
    silentMembers = failing.size();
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
  private Set<Long> unlinkedMembers() {
    Set<Long> unlinked = new HashSet<>();
    for (Member member : members.get()) {
      boolean hasClients = member.getID() != memberId && member.getClientURLsCount() > 0;
      if (hasClients && links.connectedNs(member.getID()) < 0) {
        unlinked.add(member.getID());
      }
    }
    return unlinked;
  }

  private void publish(long nowNs) {
    ended.removeIf(outage -> nowNs - outage.returnNs >= MAX_RETURN_NS);
    ended.subList(0, Math.max(0, ended.size() - MAX_ENDED)).clear();
    List<Outage> all = new ArrayList<>(ended);
    ongoing.forEach((source, beganNs) -> all.add(outage(source, beganNs, nowNs)));
    recent = List.copyOf(all);
  }

  /** Describes an outage that has lasted until some time. */
  private static Outage outage(long source, long beganNs, long untilNs) {
    long lengthNs = untilNs - beganNs;
    if (source == CLUSTER) {
      return new Outage(beganNs, lengthNs, untilNs + Math.min(lengthNs, MAX_RETURN_NS));
    }
    return new Outage(beganNs, lengthNs, beganNs + Math.min(2 * lengthNs, MAX_RETURN_NS));
  }
}
