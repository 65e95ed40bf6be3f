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
 * One member across restarts: its ports, its flags, and the faults that survive a restart. Each
 * start creates a new {@link ControlledMember}. Confined to the driver, except for {@link #end}.
 */
final class MemberSlot {

  /** Client event loops per member. Tests have few clients, and each thread adds startup time. */
  private static final int EVENT_LOOPS = 1;

  private final String name;
  private final URI clientUrl;
  private final URI peerUrl;
  private final Map<String, String> flags;
  private final long memoryBytes;
  private final ClusterLog.Source log;

  private @Nullable Life life;
  private long id;
  private Duration clockOffset = Duration.ZERO;
  private Duration syncDelay = Duration.ZERO;
  private boolean diskFull;
  private Set<Long> cutOff = Set.of();

  /** The membership that the member knew when it last stopped. Empty if it has never stopped. */
  private List<Member> lastMembership = List.of();

  /** The state of one run of the member, from start to stop. */
  private static final class Life {
    final ControlledMember member;

    /** Completes with the cause if the member fails to start or stops unexpectedly. */
    final CompletableFuture<Throwable> failure = new CompletableFuture<>();

    boolean paused;
    boolean muted;

    Life(Map<String, String> flags, long memoryBytes, ClusterLog.Source log) {
      member = new ControlledMember(flags, memoryBytes, EVENT_LOOPS, log, failure::complete);
    }
  }

  /**
   * Prepares a member.
   *
   * @param flags all flags except those for the member's own name and URLs
   */
  MemberSlot(
      String name,
      URI clientUrl,
      URI peerUrl,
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
    this.flags.put("listen-peer-urls", peerUrl.toString());
    this.flags.put("initial-advertise-peer-urls", peerUrl.toString());
    String level = this.flags.remove("log-level"); // the test kit is the logging backend
    this.log = ClusterLog.Source.of(clusterLog, name, level == null ? "info" : level);
  }

  /**
   * Starts the member asynchronously. It must be down.
   *
   * @throws IllegalArgumentException if a flag is invalid
   */
  void start() {
    Life next = new Life(flags, memoryBytes, log);
    var unused = next.member.advance(clockOffset);
    next.member.slowDisk(syncDelay);
    next.member.fillDisk(diskFull);
    next.member.cut(cutOff);
    life = next;
    var unusedToo =
        next.member
            .start()
            .exceptionally(
                e -> {
                  next.failure.complete(e instanceof CompletionException ? e.getCause() : e);
                  return null;
                });
  }

  /** Stops the member if it is up, and waits until it has shut down completely. */
  void end(Consumer<ControlledMember> how) {
    Life ending = life;
    if (ending != null) {
      lastMembership = membership();
      life = null;
      how.accept(ending.member);
    }
  }

  String name() {
    return name;
  }

  /** Returns the member ID, which is available once the member has served requests. */
  long id() {
    if (id == 0) {
      id = member().memberId();
    }
    return id;
  }

  MemberIdentity identity() {
    Map<String, String> listeners = new HashMap<>(flags);
    listeners.keySet().removeIf(flag -> !flag.startsWith("listen-"));
    return new MemberIdentity(name, id(), clientUrl, peerUrl, Map.copyOf(listeners));
  }

  /** Returns whether the member is starting or serving, even if paused. */
  boolean isUp() {
    return life != null && !life.failure.isDone();
  }

  boolean isServing() {
    return life != null && life.member.isRunning();
  }

  boolean isPaused() {
    return life != null && life.paused;
  }

  /** Returns why the member failed to start or stopped unexpectedly, or null if it did neither. */
  @Nullable Throwable failure() {
    return life == null ? null : life.failure.getNow(null);
  }

  /** Returns the member, which must be up. */
  ControlledMember member() {
    if (life == null) {
      throw new IllegalStateException(name + " is down");
    }
    return life.member;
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
    if (life == null || !isServing()) {
      throw new IllegalStateException(name + " cannot be paused: it is " + state());
    }
    life.member.pause();
    life.paused = true;
  }

  void resume() {
    if (life != null) {
      life.member.resume();
      life.paused = false;
    }
  }

  void dropConnections() {
    if (life != null && isServing()) {
      life.member.dropClients();
      life.muted = false;
    }
  }

  void dropResponses() {
    if (life != null && isServing()) {
      life.member.muteClients();
      life.muted = true;
    }
  }

  void slowDisk(Duration delay) {
    syncDelay = delay;
    if (life != null) {
      life.member.slowDisk(delay);
    }
  }

  void fillDisk(boolean full) {
    if (life != null && full != diskFull) {
      life.member.fillDisk(full);
    }
    diskFull = full;
  }

  /** Blocks messages to these members, and unblocks messages to all others. */
  void cut(Set<Long> memberIds) {
    if (life != null && !memberIds.equals(cutOff)) {
      life.member.cut(memberIds);
    }
    cutOff = memberIds;
  }

  /** See {@link ControlledMember#prepareAdvance}. */
  CompletableFuture<Integer> prepareAdvance() {
    return life == null ? CompletableFuture.completedFuture(1) : life.member.prepareAdvance();
  }

  /** See {@link ControlledMember#advance}. */
  CompletableFuture<Long> advance(Duration time) {
    clockOffset = clockOffset.plus(time);
    return life == null ? CompletableFuture.completedFuture(0L) : life.member.advance(time);
  }

  Duration clockOffset() {
    return clockOffset;
  }

  /** Clears the running member's faults, and those that a restart would reapply. */
  void endFaults() {
    cut(Set.of());
    slowDisk(Duration.ZERO);
    resume();
    fillDisk(false);
    if (life != null && life.muted) {
      dropConnections();
    }
  }

  /** Describes the member for an error message. */
  String state() {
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
            isPaused() ? "paused, " : cutOff.isEmpty() ? "" : "partitioned, ",
            member.leaderId() == 0 ? "without a leader" : leads() ? "leader" : "follower",
            member.term(),
            member.appliedIndex());
  }

  boolean leads() {
    return member().leaderId() == id();
  }
}
