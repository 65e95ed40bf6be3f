package io.mooring.testkit.internal.server;

import io.mooring.api.etcdserverpb.Member;
import io.mooring.machine.View;
import io.mooring.member.control.ControlledMember;
import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One member or read replica across restarts: its ports, its flags, and the faults that survive a
 * restart. Each start creates a new {@link ControlledMember}. Confined to the driver, except for
 * {@link #stop}.
 */
final class MemberSlot {

  /** Client event loops per member. Tests have few clients, and each thread adds startup time. */
  private static final int EVENT_LOOPS = 1;

  private final String name;
  private final URI clientUrl;
  private final @Nullable URI peerUrl;
  private final Map<String, String> flags;
  private final long memoryBytes;
  private final ClusterLog.Source log;

  private @Nullable MemberRun currentRun;
  private long id;
  private Duration clockOffset = Duration.ZERO;
  private Duration syncDelay = Duration.ZERO;
  private boolean diskFull;
  private Set<Long> partitionedFrom = Set.of();

  /** The membership that the member knew when it last stopped. Empty if it has never stopped. */
  private List<Member> lastMembership = List.of();

  /** The state of one run of the member, from start to stop. */
  private static final class MemberRun {
    final ControlledMember member;

    /** Completes with the cause if the member fails to start or stops unexpectedly. */
    final CompletableFuture<Throwable> failure = new CompletableFuture<>();

    boolean paused;
    boolean droppingResponses;

    MemberRun(Map<String, String> flags, long memoryBytes, ClusterLog.Source log) {
      member = new ControlledMember(flags, memoryBytes, EVENT_LOOPS, log, failure::complete);
    }
  }

  /**
   * Prepares a member.
   *
   * @param peerUrl null for a read replica
   * @param flags all flags except those for the member's own name and URLs
   */
  MemberSlot(
      String name,
      URI clientUrl,
      @Nullable URI peerUrl,
      Map<String, String> flags,
      long memoryBytes,
      ClusterLog clusterLog) {
    this.name = name;
    this.clientUrl = clientUrl;
    this.peerUrl = peerUrl;
    this.memoryBytes = memoryBytes;
    this.flags = new HashMap<>(flags);
    this.flags.put("name", name);
    this.flags.put("listen-client-urls", clientUrl.toString());
    this.flags.put("advertise-client-urls", clientUrl.toString());
    if (peerUrl != null) {
      this.flags.put("listen-peer-urls", peerUrl.toString());
      this.flags.put("initial-advertise-peer-urls", peerUrl.toString());
    }
    String level = this.flags.remove("log-level"); // the test kit is the logging backend
    this.log = ClusterLog.Source.of(clusterLog, name, level == null ? "info" : level);
  }

  /**
   * Starts the member asynchronously. It must be down.
   *
   * @throws IllegalArgumentException if a flag is invalid
   */
  void start() {
    MemberRun next = new MemberRun(flags, memoryBytes, log);
    var _ = next.member.advance(clockOffset);
    next.member.slowDisk(syncDelay);
    next.member.fillDisk(diskFull);
    next.member.partitionFrom(partitionedFrom);
    currentRun = next;
    var _ =
        next.member
            .start()
            .exceptionally(e -> {
              next.failure.complete(e instanceof CompletionException ? e.getCause() : e);
              return null;
            });
  }

  /** Stops the member if it is up, and waits until it has shut down completely. */
  void stop(Consumer<ControlledMember> stopAction) {
    MemberRun stoppingRun = currentRun;
    if (stoppingRun != null) {
      lastMembership = membership();
      currentRun = null;
      stopAction.accept(stoppingRun.member);
    }
  }

  String name() {
    return name;
  }

  boolean isReadReplica() {
    return peerUrl == null;
  }

  /**
   * Returns the member ID, which is available once the member has served requests. Returns 0 for a
   * read replica.
   */
  long id() {
    if (id == 0 && !isReadReplica()) {
      id = member().memberId();
    }
    return id;
  }

  MemberIdentity identity() {
    Map<String, String> listeners = new HashMap<>(flags);
    listeners.keySet().removeIf(flag -> !flag.startsWith("listen-"));
    URI peer = peerUrl == null ? URI.create("") : peerUrl;
    return new MemberIdentity(name, id(), clientUrl, peer, Map.copyOf(listeners));
  }

  /** Returns whether the member is starting or serving, even if paused. */
  boolean isUp() {
    return currentRun != null && !currentRun.failure.isDone();
  }

  boolean isServing() {
    return currentRun != null && currentRun.member.isRunning();
  }

  boolean isPaused() {
    return currentRun != null && currentRun.paused;
  }

  /** Returns why the member failed to start or stopped unexpectedly, or null if it did neither. */
  @Nullable Throwable failure() {
    return currentRun == null ? null : currentRun.failure.getNow(null);
  }

  /** Returns the member, which must be up. */
  ControlledMember member() {
    if (currentRun == null) {
      throw new IllegalStateException(name + " is down");
    }
    return currentRun.member;
  }

  View view() {
    return member().view();
  }

  /**
   * Returns the membership as this member knows it or last knew it, or an empty list if it has
   * never served. Names and client URLs are omitted, because each member publishes those
   * asynchronously.
   */
  List<Member> membership() {
    try {
      return view().members().list().stream()
          .map(member -> member.toBuilder().clearName().clearClientURLs().build())
          .toList();
    } catch (IllegalStateException notServing) {
      return lastMembership;
    }
  }

  /** Clears the last known membership, because the member's data is being deleted. */
  void forgetMembership() {
    lastMembership = List.of();
  }

  void pause() {
    if (currentRun == null || !isServing()) {
      throw new IllegalStateException(name + " cannot be paused: it is " + describeState());
    }
    currentRun.member.pause();
    currentRun.paused = true;
  }

  void resume() {
    if (currentRun != null) {
      currentRun.member.resume();
      currentRun.paused = false;
    }
  }

  void dropConnections() {
    if (currentRun != null && isServing()) {
      currentRun.member.dropClients();
      currentRun.droppingResponses = false;
    }
  }

  void dropResponses() {
    if (currentRun != null && isServing()) {
      currentRun.member.muteClients();
      currentRun.droppingResponses = true;
    }
  }

  void slowDisk(Duration delay) {
    syncDelay = delay;
    if (currentRun != null) {
      currentRun.member.slowDisk(delay);
    }
  }

  void setDiskFull(boolean full) {
    if (currentRun != null && full != diskFull) {
      currentRun.member.fillDisk(full);
    }
    diskFull = full;
  }

  /** Blocks messages to these members, and unblocks messages to all others. */
  void partitionFrom(Set<Long> memberIds) {
    if (currentRun != null && !memberIds.equals(partitionedFrom)) {
      currentRun.member.partitionFrom(memberIds);
    }
    partitionedFrom = memberIds;
  }

  /** See {@link ControlledMember#prepareAdvance}. */
  CompletableFuture<Integer> prepareAdvance() {
    return currentRun == null
        ? CompletableFuture.completedFuture(1)
        : currentRun.member.prepareAdvance();
  }

  /** See {@link ControlledMember#advance}. */
  CompletableFuture<Long> advance(Duration time) {
    clockOffset = clockOffset.plus(time);
    return currentRun == null
        ? CompletableFuture.completedFuture(0L)
        : currentRun.member.advance(time);
  }

  Duration clockOffset() {
    return clockOffset;
  }

  /** Clears the running member's faults, and those that a restart would reapply. */
  void clearFaults() {
    partitionFrom(Set.of());
    slowDisk(Duration.ZERO);
    resume();
    setDiskFull(false);
    if (currentRun != null && currentRun.droppingResponses) {
      dropConnections();
    }
  }

  /** Describes the member for an error message. */
  String describeState() {
    Throwable failure = failure();
    if (failure != null) {
      return "down (" + failure.getMessage() + ")";
    }
    if (!isServing()) {
      return isUp() ? "starting" : "down";
    }
    ControlledMember member = member();
    return "%s%s in term %s at index %s"
        .formatted(
            isPaused() ? "paused, " : partitionedFrom.isEmpty() ? "" : "partitioned, ",
            member.leaderId() == 0 ? "without a leader" : isLeader() ? "leader" : "follower",
            member.term(),
            member.appliedIndex());
  }

  boolean isLeader() {
    return member().leaderId() == id();
  }
}
