package io.mooring.sim.cluster;

import io.mooring.api.internalpb.Command;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.PeerGreeting;
import io.mooring.api.internalpb.RegionStatus;
import io.mooring.api.util.ReplicaIds;
import io.mooring.damage.Corruption;
import io.mooring.log.LogConfig;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.Configuration;
import io.mooring.simulated.SimFileStore;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of a member that outlives its process: its disk, its engine directories, and a record
 * of the votes and acknowledgements that it has sent. Also represents a read replica.
 */
final class SimulatedMember {

  private static final long DAY_NS = 86_400 * Settings.SECOND;

  /** A read replica takes a new ID at each startup. */
  long id;

  /** The ID in the Raft log's files. */
  private final long storedId;

  final World world;
  final SplittableRandom random;
  final EngineKind engine;
  final EngineStorage engines;
  final long driftPpm;

  /** The cluster's configuration when this member joined; null for an initial member. */
  final @Nullable Configuration joinConfiguration;

  /**
   * The bootstrap entry of an initial member whose cluster does not use the IDs 1 to n; otherwise
   * null.
   */
  @Nullable Command bootstrapCommand;

  /** Receives the Raft log at each startup, before Raft does. */
  Consumer<SegmentLog> onOpen = log -> {};

  SimFileStore disk;
  @Nullable Incarnation incarnation;

  /** Runs instead of {@link #incarnation} while the member is marked as corrupt. */
  private @Nullable RepairProcess repair;

  /** The corruption marker in the data directory. */
  @Nullable Corruption corruptionMarker;

  /** Whether the simulator has corrupted the Raft log. */
  boolean logCorrupt;

  /** Whether an unexplained failure has requested a verification at the next startup. */
  boolean verificationDue;

  /** Whether the repair has established that the member may give up its ID. */
  boolean leaving;

  /** Highest term in any message that the member sent. */
  long sentTerm;

  /**
   * Term of the member's last acknowledgement to a leader, and the highest index acknowledged in
   * that term.
   */
  long ackedTerm;

  long ackedIndex;

  /** Term and candidate of the member's last vote. */
  long votedTerm;

  long votedFor;

  /** Highest index that the member ever passed to its state machine. */
  long appliedIndex;

  /** Time to load a received Raft snapshot, unless the settings call for random times. */
  long loadingNs;

  /**
   * Whether the disk never has room for a Raft snapshot. Otherwise it is only occasionally too
   * full.
   */
  boolean rejectsSnapshots;

  /** Whether the Raft log's disk is full. */
  boolean diskFull;

  /** Whether a restart is already scheduled. */
  boolean restartScheduled;

  /** Whether the member was permanently removed from the cluster. */
  boolean deleted;

  /** Whether a process has caught up with this disk. */
  boolean hasServed;

  /** Contains only the markers of recoveries. */
  DirectoryIds directoryIds = DirectoryIds.getDefaultInstance();

  /** What the region tracker has saved. */
  List<RegionStatus> savedRegions = List.of();

  /** How many recoveries this disk's history includes. Only the checks use this. */
  int recoveries;

  SimulatedMember(World world, long id, Path root, @Nullable Configuration joinConfiguration) {
    this.world = world;
    this.id = id;
    this.storedId = id;
    this.random = world.random.split();
    this.joinConfiguration = joinConfiguration;
    EngineKind[] kinds = EngineKind.values();
    EngineKind configuredEngine = world.settings.engine();
    this.engine = configuredEngine == null ? kinds[random.nextInt(kinds.length)] : configuredEngine;
    this.engines =
        new EngineStorage(root, engine, () -> rejectsSnapshots || world.network.diskIsFull());
    this.disk = new SimFileStore(random.nextLong());
    long drift = world.settings.driftPpm();
    this.driftPpm = drift == 0 ? 0 : random.nextLong(-drift, drift + 1);
  }

  LogConfig logConfig() {
    long bytes = world.settings.segmentBytes();
    return new LogConfig(Incarnation.CLUSTER_ID, storedId, bytes, bytes, random.split()::nextLong);
  }

  /**
   * Returns the clock origin for a new process. The clocks of different processes are unrelated.
   */
  long nextClockOriginNs() {
    return random.nextLong(1_000 * DAY_NS);
  }

  /** Returns how long the next received Raft snapshot takes to load. */
  long nextLoadingNs() {
    long maxNs = world.settings.loadingNs();
    return maxNs == 0 || world.injector.isStopped() ? loadingNs : random.nextLong(maxNs);
  }

  /**
   * Makes this disk accountable for the votes and acknowledgements that {@code other} sent under
   * the same ID.
   */
  void inheritPromisesOf(SimulatedMember other) {
    votedTerm = other.votedTerm;
    votedFor = other.votedFor;
    ackedTerm = other.ackedTerm;
    ackedIndex = other.ackedIndex;
  }

  /** Returns the member's running process, or null while it is down. */
  @Nullable Incarnation incarnation() {
    return incarnation;
  }

  /** Returns the process of a member that must be running. */
  Incarnation running() {
    return Objects.requireNonNull(incarnation, () -> this + " is down");
  }

  boolean isReplica() {
    return ReplicaIds.isReplica(id);
  }

  boolean isUp() {
    return incarnation != null || repair != null;
  }

  /** Whether the member's store or process has a flaw. */
  boolean hasFlaw() {
    return engines.flaw != Flaw.NONE || (incarnation != null && incarnation.flaw != Flaw.NONE);
  }

  PeerGreeting greeting() {
    return PeerGreeting.newBuilder().setFrom(id).build();
  }

  /**
   * Returns the receiver for a Raft snapshot with the given term, or null if the snapshot is
   * rejected.
   */
  SimulatedTransfer.@Nullable Receiver receiver(long term) {
    if (repair != null) {
      return repair.receiver;
    }
    return incarnation == null || term == SimulatedTransfer.REPAIR_TERM
        ? null
        : new SimulatedTransfer.Receiver(
            this, incarnation.peerLoop, incarnation.store.snapshots().sink());
  }

  /** Starts a process from the current contents of the disk. */
  void start() {
    ReferenceStore.that(!isUp() && !deleted, "started twice");
    if (isReplica()) {
      id = ReplicaIds.newId(random);
    }
    if (world.settings.fileCrashes() && !world.injector.isStopped() && random.nextInt(3) == 0) {
      disk.crashAtCall = disk.calls() + 1 + random.nextInt(200);
    }
    disk.shortWrites = random.nextInt(4) == 0;
    disk.capacityBytes = diskFull ? disk.usedBytes() : Long.MAX_VALUE;
    if (corruptionMarker == null) {
      incarnation = new Incarnation(this);
      incarnation.open();
    } else {
      repair = new RepairProcess(this, corruptionMarker.kind());
      repair.start();
    }
  }

  private void endProcess() {
    if (incarnation != null) {
      incarnation.kill();
      incarnation = null;
    }
    if (repair != null) {
      repair.kill();
      repair = null;
    }
    world.network.onProcessDied(this);
  }

  /** Cleans up after a graceful shutdown. */
  void cleanUpAfterStop() {
    if (isUp()) {
      endProcess();
      engines.closeAll();
      disk = disk.kill();
    }
  }

  /**
   * Kills the process.
   *
   * @param powerLoss whether the disk also loses unsynced data
   */
  void crash(boolean powerLoss) {
    if (!isUp()) {
      return;
    }
    if (repair != null) {
      world.count("crash during a repair");
    }
    world.trace.recordEvent(powerLoss ? "member %d loses its power" : "member %d is killed", id);
    endProcess();
    engines.crash();
    disk = powerLoss ? disk.crash() : disk.kill();
  }

  @Override
  public String toString() {
    return (isReplica() ? "replica " : "member ") + id;
  }
}
