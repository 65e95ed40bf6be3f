package io.mooring.sim.cluster;

import static io.mooring.sim.cluster.ReferenceStore.that;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.PinRegistry;
import io.mooring.damage.Corruption;
import io.mooring.log.LogException;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Entry;
import io.mooring.sim.KeySpace;
import io.mooring.simulated.SimCrash;
import io.mooring.simulated.SimScheduler;
import io.mooring.storage.memory.MemoryEngineProvider;
import io.vertx.core.Handler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The members, network, clients and faults of one simulated run. This class also advances time. */
final class World implements AutoCloseable {

  private static final int CLIENTS = 9;
  private static final int WRITERS = 6;

  final long seed;
  final SplittableRandom random;
  final Settings settings;
  final SimScheduler scheduler;
  final Trace trace;
  ReferenceStore reference;
  RaftInvariants invariants;
  final CorruptionInvariants corruption = new CorruptionInvariants(this);
  final SimulatedNetwork network;
  final ClientTransport transport;
  final List<KvClient> clients = new ArrayList<>();
  final List<WatchingClient> watchers = new ArrayList<>();
  final LeaseHistory leases = new LeaseHistory(this);
  final LeaseHolder leaseHolder;
  final LongLeaseHolder longLeaseHolder;
  final SteadyLeaseHolder steadyLeaseHolder = new SteadyLeaseHolder(this);
  final SimulatedInstances registry;
  final HeartbeatClients heartbeats;
  final SimulatedReports reports;
  final PermissionClient permissions;
  final Operator operator;
  final SimulatedReplicas supervisor = new SimulatedReplicas(this);
  final FaultInjector injector;
  final Map<String, Integer> counts = new TreeMap<>();
  final Map<String, Integer> faults = new TreeMap<>();
  int recoveries;
  BooleanSupplier canceled = () -> false;

  /** Assigns regions to the members and read replicas; null in a run without regions. */
  @Nullable Function<SimulatedMember, String> regions;

  /**
   * A lease with at least this TTL gets checkpoints, and is never delegated. That includes the
   * common 3 s leases in even seeds, and only long leases in odd seeds.
   */
  long minCheckpointTtlSeconds;

  private final Path root;
  private final TreeMap<Long, SimulatedMember> members = new TreeMap<>();
  private List<SimulatedMember> memberList = List.of();
  private final List<SimulatedMember> replicas = new ArrayList<>();
  private List<SimulatedMember> servers = List.of();

  /** The members whose process has failed in the current step. */
  private final List<SimulatedMember> exiting = new ArrayList<>();

  private int directoryCount;
  private @Nullable AssertionError failure;

  /**
   * Creates a cluster whose members have not started yet.
   *
   * @param root an empty directory for the engines' files
   */
  World(long seed, Path root, SplittableRandom random, Settings settings) {
    this.seed = seed;
    this.root = root;
    this.random = random;
    this.settings = settings;
    minCheckpointTtlSeconds = seed % 2 == 0 ? 3 : 20;
    scheduler = new SimScheduler(random.nextLong());
    trace = new Trace(scheduler::nowNs);
    reference = newReference(root.resolve("reference"));
    invariants = new RaftInvariants(this);
    network = new SimulatedNetwork(this);
    transport = new ClientTransport(this);
    for (long id = 1; id <= settings.voters(); id++) {
      add(id, null);
    }
    KeySpace keys = new KeySpace();
    for (int i = 0; i < CLIENTS; i++) {
      clients.add(new KvClient(this, i, keys, i >= WRITERS));
    }
    watchers.add(new WatchingClient(this, 0, ""));
    watchers.add(new WatchingClient(this, 1, ""));
    watchers.add(new WatchingClient(this, 2, "r/"));
    leaseHolder = new LeaseHolder(this);
    operator = new Operator(this);
    injector = new FaultInjector(this);
    permissions = new PermissionClient(this);
    longLeaseHolder = new LongLeaseHolder(this);
    registry = new SimulatedInstances(this);
    heartbeats = new HeartbeatClients(this);
    reports = new SimulatedReports(this);
  }

  private ReferenceStore newReference(Path directory) {
    try {
      EngineConfig config =
          EngineConfig.of(
              Files.createDirectories(directory),
              cause -> {
                throw new AssertionError(cause);
              },
              new PinRegistry());
      return new ReferenceStore(new MemoryEngineProvider().open(config), scheduler::nowNs);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * Discards the history after {@code lastIndex}, as a recovery does. No member that has later
   * entries may run again.
   */
  void rewind(long lastIndex) {
    try (ReferenceStore former = reference) {
      reference = newReference(root.resolve("reference-" + directoryCount++));
      for (long index = 1; index <= lastIndex; index++) {
        reference.checkAndApply(former.entry(index));
      }
    }
    invariants = new RaftInvariants(this);
  }

  static String peerUrl(long id) {
    return "http://10.0.0." + id + ":2380";
  }

  long nowNs() {
    return scheduler.nowNs();
  }

  void count(String what) {
    counts.merge(what, 1, Integer::sum);
  }

  /** Counts a fault for the run's report. */
  void countFault(String kind) {
    count(kind);
    faults.merge(kind, 1, Integer::sum);
  }

  // Members.

  SimulatedMember add(long id, @Nullable Configuration joining) {
    SimulatedMember added =
        new SimulatedMember(
            this, id, root.resolve("member-" + id + "-" + directoryCount++), joining);
    attach(added);
    return added;
  }

  /**
   * Returns a copy of a member with its disk as it would be after a power failure. The copy is not
   * added to the cluster.
   */
  SimulatedMember copy(SimulatedMember original) {
    SimulatedMember copy =
        new SimulatedMember(
            this,
            original.id,
            root.resolve("copy-" + directoryCount++),
            original.joinConfiguration);
    copy.bootstrapCommand = original.bootstrapCommand;
    copy.disk = original.disk.crash();
    copy.engines.copyFrom(original.engines);
    return copy;
  }

  void attach(SimulatedMember member) {
    if (member.isReplica()) {
      replicas.add(member);
    } else {
      members.put(member.id, member);
    }
    updateLists();
  }

  private void updateLists() {
    memberList = List.copyOf(members.values());
    servers = Stream.concat(memberList.stream(), replicas.stream()).toList();
  }

  /** Cuts a member's power, and removes it and its disk until {@link #attach} is called. */
  void detach(SimulatedMember member) {
    crash(member, true);
    members.remove(member.id);
    updateLists();
  }

  /** Returns a member or read replica, or null if it does not exist or no longer exists. */
  @Nullable SimulatedMember member(long id) {
    for (SimulatedMember replica : replicas) {
      if (replica.id == id) {
        return replica;
      }
    }
    return members.get(id);
  }

  List<SimulatedMember> members() {
    return memberList;
  }

  List<SimulatedMember> replicas() {
    return List.copyOf(replicas);
  }

  /** Returns the members, followed by the read replicas. */
  List<SimulatedMember> servers() {
    return servers;
  }

  /** Whether a read replica's data is from before a recovery, and so cannot match the reference. */
  boolean isObsolete(SimulatedMember server) {
    return server.recoveries < recoveries;
  }

  /** Whether all servers are serving, and have applied every committed entry. */
  boolean hasConverged() {
    long last = reference.last().index();
    return supervisor.isScaled()
        && servers.stream()
            .map(SimulatedMember::incarnation)
            .allMatch(incarnation ->
                incarnation != null
                    && incarnation.serving
                    && incarnation.apply.view().appliedIndex() == last);
  }

  /** Returns the leader with the highest term, or null if there is none. */
  @Nullable SimulatedMember leader() {
    SimulatedMember newest = null;
    long term = 0;
    for (SimulatedMember member : memberList) {
      Incarnation incarnation = member.incarnation();
      if (incarnation != null
          && incarnation.serving
          && incarnation.raft.status().leaderId() == member.id
          && incarnation.raft.status().term() > term) {
        term = incarnation.raft.status().term();
        newest = member;
      }
    }
    return newest;
  }

  SimulatedMember anyMember() {
    return memberList.get(random.nextInt(memberList.size()));
  }

  SimulatedMember anyServer() {
    return servers.get(random.nextInt(servers.size()));
  }

  void start(SimulatedMember member) {
    try {
      member.start();
    } catch (SimCrash atOpening) {
      count("crash at opening");
      crash(member, random.nextBoolean());
    } catch (RuntimeException e) {
      if (e instanceof LogException diskFailure && !diskFailure.isCorruption()) {
        onLogFailure(diskFailure);
      } else {
        onFatalError(member, "its start", e);
        member.crash(false);
        exiting.removeIf(member::equals);
      }
    }
  }

  /** Permanently deletes a removed member or a read replica, and its disk. */
  void delete(SimulatedMember member) {
    crash(member, false);
    member.deleted = true;
    member.engines.closeAll();
    replicas.remove(member);
    members.remove(member.id);
    updateLists();
  }

  void crash(SimulatedMember member, boolean powerLoss) {
    if (member.isUp()) {
      countFault(powerLoss ? "power loss" : "kill");
      member.crash(powerLoss);
    }
  }

  // Called by members.

  void onCommitted(Incarnation incarnation, Entry entry) {
    if (!isObsolete(incarnation.member) && reference.checkAndApply(entry)) {
      trace.recordDetail(
          "member %d commits %d of term %d", incarnation.member.id, entry.index(), entry.term());
      corruption.checkAlarmHasCause();
      invariants.replicas.onCommitted();
    }
    incarnation.member.appliedIndex = Math.max(incarnation.member.appliedIndex, entry.index());
  }

  /**
   * Handles a fatal error. A corrupt member exits, and gets a corruption marker if the cause proves
   * the corruption. Any other fatal error fails the run.
   */
  void onFatalError(SimulatedMember member, String where, Throwable cause) {
    Corruption proven = Corruption.provenBy(cause);
    Incarnation incarnation = member.incarnation();
    if (proven != null && CorruptionInvariants.isGenuine(member, proven)) {
      trace.recordEvent("member %d is marked " + proven.kind() + " in " + where, member.id);
      count("marked " + proven.kind());
      member.corruptionMarker = proven;
      exiting.add(member);
    } else if (proven == null && incarnation != null && incarnation.flaw == Flaw.LOST_DATA) {
      count("defect without a proof");
      member.verificationDue = true;
      exiting.add(member);
    } else if (failure == null) {
      String what = proven == null ? " ended in " : " is wrongly called damaged in ";
      failure = new AssertionError(member + what + where + ": " + cause, cause);
    }
  }

  /**
   * Wraps a future's listener so that its exception fails the run. Vert.x would discard it, because
   * a simulated future has no context to report it to.
   */
  <T> Handler<T> failRunOnException(Handler<T> listener) {
    return value -> {
      try {
        listener.handle(value);
      } catch (RuntimeException | AssertionError thrown) {
        if (failure == null) {
          failure = thrown instanceof AssertionError broken ? broken : new AssertionError(thrown);
        }
      }
    };
  }

  // Time.

  /** Advances time by {@code durationNs}. */
  void run(long durationNs) {
    long untilNs = nowNs() + durationNs;
    while (nowNs() < untilNs) {
      step();
    }
  }

  /**
   * Advances time until a condition holds, and fails if that takes longer than {@code timeoutNs}.
   */
  void await(String what, long timeoutNs, BooleanSupplier condition) {
    runUntil(timeoutNs, condition);
    that(
        condition.getAsBoolean(), () -> "P23 it took too long: " + what + "; " + describeMembers());
  }

  /** Advances time until a condition holds or {@code timeoutNs} has elapsed. */
  void runUntil(long timeoutNs, BooleanSupplier condition) {
    long untilNs = nowNs() + timeoutNs;
    while (!condition.getAsBoolean() && nowNs() < untilNs) {
      run(10 * Settings.MS);
    }
  }

  private void step() {
    if (canceled.getAsBoolean()) {
      throw new CancellationException("the run was canceled");
    }
    try {
      that(scheduler.step(), "the scheduler has no tasks left");
    } catch (SimCrash diskFailure) {
      onDiskCrash();
    } catch (LogException diskFailure) {
      onLogFailure(diskFailure);
    }
    exiting.forEach(member -> member.crash(false));
    exiting.clear();
    invariants.checkAfterStep();
    if (failure != null) {
      throw failure;
    }
  }

  private void onDiskCrash() {
    for (SimulatedMember member : servers) {
      if (member.disk.calls() >= member.disk.crashAtCall) {
        countFault("crash in a file call");
        crash(member, random.nextInt(3) > 0);
      }
    }
  }

  /**
   * Handles a Raft log failure. A member whose disk failed a sync crashes and loses its unsynced
   * data (S2). A member that ran out of disk space stops.
   */
  void onLogFailure(LogException thrown) {
    boolean wasInjected = false;
    // Include the members that have not noticed the failure yet.
    for (SimulatedMember member : servers) {
      if (member.disk.syncs() >= member.disk.failAtSync) {
        countFault("sync failed");
        crash(member, true);
        wasInjected = true;
      }
    }
    for (SimulatedMember member : servers) {
      if (member.diskFull && member.disk.rejectedWrites > 0) {
        countFault("stopped by a full disk");
        crash(member, false);
        wasInjected = true;
      }
    }
    if (!wasInjected) {
      throw thrown;
    }
  }

  private String describeMembers() {
    StringBuilder text = new StringBuilder();
    for (SimulatedMember member : servers) {
      Incarnation incarnation = member.incarnation();
      text.append(member).append(": ");
      text.append(
          incarnation == null
              ? "down"
              : incarnation.raft.status() + " serving=" + incarnation.serving);
      text.append(
          member.corruptionMarker == null ? "" : ", marked " + member.corruptionMarker.kind());
      text.append(member.hasFlaw() ? ", with a flaw; " : "; ");
    }
    return text.toString();
  }

  @Override
  public void close() {
    for (SimulatedMember member : servers) {
      Incarnation incarnation = member.incarnation();
      if (incarnation != null) {
        incarnation.kill();
      }
      member.engines.closeAll();
    }
    reference.close();
  }
}
