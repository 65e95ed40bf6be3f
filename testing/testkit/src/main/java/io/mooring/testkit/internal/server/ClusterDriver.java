package io.mooring.testkit.internal.server;

import io.mooring.api.etcdserverpb.AlarmMember;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.member.control.ControlledMember;
import io.mooring.member.datadir.OfflineDirectory;
import io.mooring.testkit.internal.bridge.ClientCredentials;
import io.mooring.testkit.internal.bridge.ClusterControl;
import io.mooring.testkit.internal.bridge.ClusterSpec;
import io.mooring.testkit.internal.bridge.LogLine;
import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Executes a test's operations on its cluster. Any thread may call it, but calls must not overlap.
 */
public final class ClusterDriver implements ClusterControl {

  /**
   * Tests need neither durability across power failures nor slow password hashes. The expiry guard
   * would mistake an advance of the clock for an outage, and keep the instances that it expires.
   */
  private static final Map<String, String> DEFAULT_FLAGS =
      Map.of(
          "storage-engine",
          "memory",
          "unsafe-no-fsync",
          "true",
          "bcrypt-cost",
          "4",
          "instance-expiry-guard",
          "false");

  /** The members' clocks count nanoseconds in a long, which overflows after 292 years. */
  private static final Duration MAX_TIME = Duration.ofDays(36_525);

  private final ClusterLog log = new ClusterLog();
  private final ClusterTopology members = new ClusterTopology();
  private final List<ReservedPort> ports = new ArrayList<>();
  private final List<Path> dataDirectories = new ArrayList<>();
  private PredefinedUsers users = new PredefinedUsers(List.of());
  private @Nullable ClusterCa ca;

  /** The membership at bootstrap. */
  private List<Member> initialMembership = List.of();

  @Override
  public List<MemberIdentity> start(ClusterSpec spec) {
    Path directory = Path.of(spec.directory());
    users = new PredefinedUsers(spec.users());
    Map<String, String> shared = new HashMap<>(DEFAULT_FLAGS);
    if (spec.tls() != ClusterSpec.Tls.OFF) {
      ca = new ClusterCa(directory.resolve("tls"));
      shared.putAll(ca.flags(spec.tls() == ClusterSpec.Tls.MUTUAL));
    }
    List<URI> peerUrls = new ArrayList<>();
    StringJoiner initialCluster = new StringJoiner(",");
    long voters = spec.flags().stream().filter(own -> !own.containsKey("read-replica")).count();
    for (int index = 0; index < voters; index++) {
      peerUrls.add(reservePort().url("http"));
      initialCluster.add("m" + index + "=" + peerUrls.get(index));
    }
    shared.put("initial-cluster", initialCluster.toString());
    // IDs are derived from the token, and must differ from those of earlier clusters on the same
    // ports. With authentication enabled, a read replica needs a token of at least 32 characters.
    shared.put(
        "initial-cluster-token", "token-of-the-mooring-testkit-for-" + directory.getFileName());
    for (int index = 0; index < spec.flags().size(); index++) {
      String name = index < voters ? "m" + index : "r" + (index - voters);
      URI peerUrl = index < voters ? peerUrls.get(index) : null;
      dataDirectories.add(directory.resolve(name));
      Map<String, String> flags = new HashMap<>(shared);
      flags.putAll(spec.flags().get(index));
      flags.put("data-dir", dataDirectories.get(index).toString());
      flags.replaceAll(
          (flag, value) -> flag.startsWith("listen-") ? withReservedPort(value.strip()) : value);
      URI clientUrl = reservePort().url(ca == null ? "http" : "https");
      members.add(new MemberSlot(name, clientUrl, peerUrl, flags, spec.memoryBytes(), log));
    }
    bootstrap();
    return members.all().stream().map(MemberSlot::identity).toList();
  }

  private String nameOf(int index) {
    return members.get(index).name();
  }

  private ReservedPort reservePort() {
    ReservedPort port = new ReservedPort();
    ports.add(port);
    return port;
  }

  /** Replaces port 0 with a reserved port, so that the member keeps it across restarts. */
  private String withReservedPort(String address) {
    return address.endsWith(":0")
        ? address.substring(0, address.length() - 1) + reservePort().number()
        : address;
  }

  /** Bootstraps the cluster from empty data directories. */
  private void bootstrap() {
    members.voters().forEach(MemberSlot::start);
    members.awaitServing(members.voters());
    LeaderProposer.run(members, "the users", users::restore);
    members.readReplicas().forEach(MemberSlot::start);
    members.awaitServing(members.readReplicas());
    initialMembership = members.awaitLeader().membership();
  }

  @Override
  public int leader() {
    return members.all().indexOf(members.awaitLeader());
  }

  @Override
  public boolean isRunning(int member) {
    return members.get(member).isUp();
  }

  @Override
  public void kill(int member) {
    logAndGet("kill", member).stop(ControlledMember::kill);
  }

  @Override
  public void stop(int member) {
    logAndGet("stop", member).stop(ControlledMember::close);
  }

  @Override
  public void restart(int index) {
    MemberSlot member = logAndGet("restart", index);
    member.stop(ControlledMember::close);
    member.start();
    List<MemberSlot> connected = members.withReadReplicas(members.majority());
    if (connected.contains(member) || member.failure() != null) {
      members.awaitServing(connected.contains(member) ? connected : List.of(member));
    }
  }

  @Override
  public void pause(int member) {
    logAndGet("pause", member).pause();
  }

  @Override
  public void resume(int member) {
    logAndGet("resume", member).resume();
  }

  @Override
  public void dropConnections(int member) {
    logAndGet("drop the connections of", member).dropConnections();
  }

  @Override
  public void dropResponses(int member) {
    logAndGet("drop the responses of", member).dropResponses();
  }

  @Override
  public void slowDisk(int member, Duration perSync) {
    if (perSync.isNegative() || perSync.compareTo(MAX_TIME) > 0) {
      throw new IllegalArgumentException(
          "the delay must be between 0 and 100 years, not " + perSync);
    }
    logAndGet("delay by " + perSync + " each sync of", member).slowDisk(perSync);
  }

  @Override
  public void fillDisk(int index) {
    MemberSlot member = logAndGet("fill the disk of", index);
    member.setDiskFull(true);
    if (members.majority().contains(member)) {
      members.awaitLeader();
      AlarmMember alarm = StoreOperations.noSpaceAlarm(member.id());
      members.await("the NOSPACE alarm", () -> member.view().alarms().contains(alarm));
      members.awaitApplied(member.view().appliedIndex());
    }
  }

  @Override
  public void restoreDisk(int index) {
    MemberSlot member = logAndGet("restore the disk of", index);
    member.slowDisk(Duration.ZERO);
    member.setDiskFull(false);
    if (members.majority().contains(member)) {
      // The member would clear its alarm automatically, but only after a second.
      List<AlarmMember> alarm = List.of(StoreOperations.noSpaceAlarm(member.id()));
      LeaderProposer.run(
          members, "the alarm to clear", leader -> StoreOperations.clearAlarms(leader, alarm));
    }
  }

  @Override
  public void partition(List<Integer> side) {
    log.logAction("partition " + side.stream().map(this::nameOf).toList());
    members.partition(side.stream().map(members::get).toList());
  }

  @Override
  public void heal() {
    log.logAction("heal");
    members.heal();
  }

  @Override
  public void advance(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException("time cannot go backwards: " + time);
    }
    if (time.compareTo(MAX_TIME.minus(members.get(0).clockOffset())) > 0) {
      throw new IllegalArgumentException(
          "a cluster cannot advance by more than 100 years in total");
    }
    log.logAction("advance by " + time);
    MemberSlot leader = members.awaitCurrentLeader();
    List<CompletableFuture<Integer>> prepared =
        members.all().stream().map(MemberSlot::prepareAdvance).toList();
    int jumps = 1;
    for (MemberSlot member : members.majority()) {
      CompletableFuture<Integer> memberJumps = prepared.get(members.all().indexOf(member));
      members.await("the leases and health checks that are due", memberJumps::isDone);
      jumps = Math.max(jumps, memberJumps.exceptionally(failure -> 1).join());
    }
    for (Duration remaining = time; jumps > 0; jumps--) {
      Duration part = remaining.dividedBy(jumps);
      advanceClocks(leader, part);
      remaining = remaining.minus(part);
    }
  }

  /** Advances all clocks and waits for the effects. */
  private void advanceClocks(MemberSlot leader, Duration time) {
    List<CompletableFuture<Long>> all =
        members.all().stream().map(member -> member.advance(time)).toList();
    CompletableFuture<Long> expired = all.get(members.all().indexOf(leader));
    members.await("lease expiry", expired::isDone);
    if (expired.join() == 0) {
      throw new IllegalStateException(
          leader.name() + " lost leadership while time was advancing, which extends the leases");
    }
    // If health checks are not enabled on the leader, a follower runs them.
    for (MemberSlot member : members.majority()) {
      members.await("the health checks", all.get(members.all().indexOf(member))::isDone);
    }
    members.awaitApplied(Math.max(expired.join(), leader.view().appliedIndex()));
  }

  @Override
  public long compact() {
    log.logAction("compact");
    AtomicLong revision = new AtomicLong();
    LeaderProposer.run(
        members, "the compaction", leader -> revision.set(StoreOperations.compact(leader)));
    return revision.get();
  }

  @Override
  public void reset() {
    log.logAction("reset");
    members.heal();
    members.all().forEach(MemberSlot::clearFaults);
    if (members.all().stream().allMatch(this::isIntact)) {
      List<MemberSlot> down = members.all().stream().filter(member -> !member.isUp()).toList();
      down.forEach(MemberSlot::start);
      members.awaitServing(members.all());
      LeaderProposer.run(members, "the reset", this::clearState);
    } else {
      bootstrapAgain();
    }
  }

  private boolean isIntact(MemberSlot member) {
    List<Member> knownMembership = member.membership();
    return member.failure() == null
        && (knownMembership.isEmpty() || knownMembership.equals(initialMembership));
  }

  private void clearState(LeaderProposer leader) {
    StoreOperations.clearAlarms(leader); // a CORRUPT alarm would block the deletes
    StoreOperations.deleteKeys(leader);
    StoreOperations.revokeLeases(leader);
    if (leader.view().revision() > 1) {
      StoreOperations.compact(leader);
    }
    users.restore(leader);
  }

  private void bootstrapAgain() {
    log.logAction("bootstrap the cluster again because its membership changed or a member failed");
    members.killAll();
    members.all().forEach(MemberSlot::forgetMembership);
    for (Path directory : dataDirectories) {
      try {
        OfflineDirectory.remove(directory);
      } catch (IOException e) {
        throw new IllegalStateException("cannot delete " + directory + ": " + e, e);
      }
    }
    bootstrap();
  }

  @Override
  public ClientCredentials credentials(String commonName) {
    if (ca == null) {
      throw new IllegalStateException(
          "this cluster has no certificates: build it with tls() or mutualTls()");
    }
    return ca.client(commonName);
  }

  @Override
  public List<LogLine> logs() {
    return log.lines();
  }

  @Override
  public List<LogLine> close() {
    List<LogLine> lines = log.lines(); // before members complain about losing their peers
    try {
      members.killAll();
    } finally {
      ports.forEach(ReservedPort::close);
    }
    return lines;
  }

  /** Logs an action, and returns the member that it applies to. */
  private MemberSlot logAndGet(String action, int index) {
    log.logAction(action + " " + nameOf(index));
    return members.get(index);
  }
}
