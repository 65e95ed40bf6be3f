package io.mooring.testkit.internal.server;

import io.mooring.member.control.ControlledMember;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks a cluster's members as a group: which can reach each other, and which form the majority.
 * It also waits for them to agree. Because the test kit knows about every fault, it can tell
 * whether the cluster is able to elect a leader. Confined to the driver.
 */
final class ClusterTopology {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /**
   * The poll interval grows by 1/32 of the time already waited, so a wait may overshoot by that
   * fraction.
   */
  private static final long POLL_DIVISOR = 32;

  private static final long MIN_POLL_NS = 200_000;
  private static final long MAX_POLL_NS = 10_000_000;

  private final List<MemberSlot> all = new ArrayList<>();

  /**
   * Each member's partition group, 0 by default. Only members in the same group can reach each
   * other.
   */
  private final Map<MemberSlot, Integer> groups = new HashMap<>();

  private int lastGroup;

  void add(MemberSlot member) {
    all.add(member);
  }

  /** Returns the members, followed by the read replicas. */
  List<MemberSlot> all() {
    return all;
  }

  List<MemberSlot> voters() {
    return all.stream().filter(member -> !member.isReadReplica()).toList();
  }

  List<MemberSlot> readReplicas() {
    return all.stream().filter(MemberSlot::isReadReplica).toList();
  }

  MemberSlot get(int index) {
    return all.get(index);
  }

  void partition(List<MemberSlot> side) {
    int group = ++lastGroup;
    side.forEach(member -> groups.put(member, group));
    applyPartitions();
  }

  void heal() {
    groups.clear();
    applyPartitions();
  }

  /** A read replica opens all of its connections, so the members need not know its ID. */
  private void applyPartitions() {
    for (MemberSlot member : all) {
      Set<Long> others =
          voters().stream()
              .filter(other -> groupOf(other) != groupOf(member))
              .map(MemberSlot::id)
              .collect(Collectors.toUnmodifiableSet());
      member.partitionFrom(others);
    }
  }

  private int groupOf(MemberSlot member) {
    return groups.getOrDefault(member, 0);
  }

  /**
   * Returns the members that are up, unpaused and connected to each other, if they form a majority.
   * Otherwise, returns an empty list.
   */
  List<MemberSlot> majority() {
    List<MemberSlot> voters = voters();
    return voters.stream()
        .filter(member -> member.isUp() && !member.isPaused())
        .collect(Collectors.groupingBy(this::groupOf))
        .values()
        .stream()
        .filter(group -> group.size() > voters.size() / 2)
        .findAny()
        .orElse(List.of());
  }

  /**
   * Waits until the members in the majority are serving and agree on one of them as the leader, and
   * returns that leader.
   */
  MemberSlot awaitLeader() {
    List<MemberSlot> leader = new ArrayList<>(1);
    await(
        "a leader election",
        () -> {
          List<MemberSlot> majority = requireMajority();
          if (majority.stream().allMatch(MemberSlot::isServing)) {
            majority.stream()
                .filter(each -> isEstablishedLeader(each, majority))
                .forEach(leader::add);
          }
          return !leader.isEmpty();
        });
    return leader.get(0);
  }

  /**
   * Like {@link #awaitLeader}, but also waits until the leader has applied every acknowledged
   * write. A follower can acknowledge a write before the leader knows that it is committed.
   */
  MemberSlot awaitCurrentLeader() {
    while (true) {
      MemberSlot leader = awaitLeader();
      ControlledMember member = leader.member();
      long term = member.term();
      long lastIndex = member.lastIndex();
      await(
          "the leader to apply its log",
          () -> member.appliedIndex() >= lastIndex || member.term() != term);
      if (member.term() == term) {
        return leader;
      }
    }
  }

  private List<MemberSlot> requireMajority() {
    List<MemberSlot> majority = majority();
    if (majority.isEmpty()) {
      throw new IllegalStateException(
          "no quorum of members is running and connected: " + describeMembers());
    }
    return majority;
  }

  /**
   * Whether the majority follows this leader, and the leader has applied an entry from its own
   * term. It has then also applied all entries from earlier terms.
   */
  private static boolean isEstablishedLeader(MemberSlot leader, List<MemberSlot> majority) {
    long term = leader.member().term();
    return leader.view().appliedTerm() == term
        && majority.stream()
            .map(MemberSlot::member)
            .allMatch(member -> member.leaderId() == leader.id() && member.term() == term);
  }

  /** Waits until these members are serving. */
  void awaitServing(List<MemberSlot> starting) {
    await(
        "startup",
        () -> {
          for (MemberSlot member : starting) {
            Throwable failure = member.failure();
            if (failure != null) {
              throw new IllegalStateException(
                  member.name() + " cannot start: " + failure.getMessage(), failure);
            }
          }
          return starting.stream().allMatch(MemberSlot::isServing);
        });
  }

  /**
   * Waits until the majority and its read replicas have applied the Raft log up to {@code index}.
   */
  void awaitApplied(long index) {
    await(
        "index " + index + " on all members",
        () ->
            withReadReplicas(requireMajority()).stream()
                .allMatch(member -> member.isServing() && member.view().appliedIndex() >= index));
  }

  /** Returns a majority followed by the read replicas that are up, unpaused and connected to it. */
  List<MemberSlot> withReadReplicas(List<MemberSlot> majority) {
    Stream<MemberSlot> connected =
        readReplicas().stream()
            .filter(replica -> replica.isUp() && !replica.isPaused())
            .filter(replica -> majority.stream().anyMatch(it -> groupOf(it) == groupOf(replica)));
    return Stream.concat(majority.stream(), connected).toList();
  }

  /**
   * Waits for a condition.
   *
   * @param what completes the phrase "waiting for" in the timeout message
   */
  void await(String what, BooleanSupplier condition) {
    long beginNs = System.nanoTime();
    while (!condition.getAsBoolean()) {
      long waitedNs = System.nanoTime() - beginNs;
      if (waitedNs > TIMEOUT.toNanos()) {
        throw new IllegalStateException(
            "timed out after "
                + TIMEOUT.toSeconds()
                + " s waiting for "
                + what
                + ": "
                + describeMembers());
      }
      LockSupport.parkNanos(Math.min(MAX_POLL_NS, MIN_POLL_NS + waitedNs / POLL_DIVISOR));
    }
  }

  /** Kills all members concurrently, so that none starts an election after losing another. */
  void killAll() {
    CompletableFuture<?>[] ending =
        all.stream()
            .map(member ->
                CompletableFuture.runAsync(
                    () -> member.stop(ControlledMember::kill),
                    task -> new Thread(task, "mooring-testkit-" + member.name()).start()))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(ending).join();
  }

  private String describeMembers() {
    return all.stream()
        .map(member -> member.name() + " is " + member.describeState())
        .collect(Collectors.joining("; "));
  }
}
