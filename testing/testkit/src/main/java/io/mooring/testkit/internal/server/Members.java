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

/**
 * The members of a cluster as a whole: who can reach whom, which of them form the majority, and
 * waiting until they agree. The kit knows every fault, so it can tell a cluster that will elect a
 * leader from one that cannot. Belongs to the driver.
 */
final class Members {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  /** A wait polls after this part of the time that it has lasted, and so ends that much late. */
  private static final long POLL_PART = 32;

  private static final long MIN_POLL_NS = 200_000;
  private static final long MAX_POLL_NS = 10_000_000;

  private final List<MemberSlot> all = new ArrayList<>();

  /** Members reach each other if their group is the same; without an entry it is 0. */
  private final Map<MemberSlot, Integer> groups = new HashMap<>();

  private int lastGroup;

  void add(MemberSlot member) {
    all.add(member);
  }

  List<MemberSlot> all() {
    return all;
  }

  MemberSlot get(int index) {
    return all.get(index);
  }

  void partition(List<MemberSlot> side) {
    int group = ++lastGroup;
    side.forEach(member -> groups.put(member, group));
    applyCuts();
  }

  void heal() {
    groups.clear();
    applyCuts();
  }

  private void applyCuts() {
    for (MemberSlot member : all) {
      Set<Long> others =
          all.stream()
              .filter(other -> groupOf(other) != groupOf(member))
              .map(MemberSlot::id)
              .collect(Collectors.toUnmodifiableSet());
      member.cut(others);
    }
  }

  private int groupOf(MemberSlot member) {
    return groups.getOrDefault(member, 0);
  }

  /** The members that run, are not paused and reach each other, if they are more than half. */
  List<MemberSlot> majority() {
    return all.stream()
        .filter(member -> member.isUp() && !member.isPaused())
        .collect(Collectors.groupingBy(this::groupOf))
        .values()
        .stream()
        .filter(group -> group.size() > all.size() / 2)
        .findAny()
        .orElse(List.of());
  }

  /** Waits until the majority serves and follows one of its members, and returns that one. */
  MemberSlot awaitLeader() {
    List<MemberSlot> leader = new ArrayList<>(1);
    await(
        "a leader election",
        () -> {
          List<MemberSlot> majority = requireMajority();
          if (majority.stream().allMatch(MemberSlot::isServing)) {
            majority.stream().filter(each -> isFollowed(each, majority)).forEach(leader::add);
          }
          return !leader.isEmpty();
        });
    return leader.get(0);
  }

  /**
   * Like {@link #awaitLeader}, but also waits until the leader has applied every acknowledged
   * write. A follower can acknowledge one before the leader knows that it is committed.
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
      throw new IllegalStateException("no quorum of members is running and connected: " + states());
    }
    return majority;
  }

  /** A leader has applied all entries of earlier terms once it has applied one of its own. */
  private static boolean isFollowed(MemberSlot leader, List<MemberSlot> majority) {
    long term = leader.member().term();
    return leader.view().appliedTerm() == term
        && majority.stream()
            .map(MemberSlot::member)
            .allMatch(member -> member.leaderId() == leader.id() && member.term() == term);
  }

  /** Waits until these members serve. */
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

  /** Waits until all members of the majority have applied the log up to an index. */
  void awaitApplied(long index) {
    await(
        "index " + index + " on all members",
        () ->
            requireMajority().stream()
                .allMatch(member -> member.isServing() && member.view().appliedIndex() >= index));
  }

  /**
   * Waits for a condition.
   *
   * @param what completes the sentence "waited for"
   */
  void await(String what, BooleanSupplier condition) {
    long beginNs = System.nanoTime();
    while (!condition.getAsBoolean()) {
      long waitedNs = System.nanoTime() - beginNs;
      if (waitedNs > PATIENCE.toNanos()) {
        throw new IllegalStateException(
            "timed out after " + PATIENCE.toSeconds() + " s waiting for " + what + ": " + states());
      }
      LockSupport.parkNanos(Math.min(MAX_POLL_NS, MIN_POLL_NS + waitedNs / POLL_PART));
    }
  }

  /** Kills all members at the same time, so that none begins an election for another. */
  void killAll() {
    CompletableFuture<?>[] ending =
        all.stream()
            .map(
                member ->
                    CompletableFuture.runAsync(
                        () -> member.end(ControlledMember::kill),
                        task -> new Thread(task, "mooring-testkit-" + member.name()).start()))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture.allOf(ending).join();
  }

  private String states() {
    return all.stream()
        .map(member -> member.name() + " is " + member.state())
        .collect(Collectors.joining("; "));
  }
}
