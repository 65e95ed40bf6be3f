package io.mooring.member;

import io.mooring.base.Dangers;
import io.mooring.base.IoReason;
import io.mooring.base.LogThrottle;
import io.mooring.damage.Dispute;
import io.mooring.damage.RepairDecision;
import io.mooring.damage.RepairService;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Periodic;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.member.peers.ClusterNetwork;
import io.mooring.metrics.DamageMetrics;
import io.mooring.raft.RaftDriver;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the package {@code damage} with a running member: it compares states, helps damaged
 * members, and tells the operator. It also keeps {@link KnownClusterFile#PEERS} up to date.
 */
final class DamageWatch {

  private static final Logger LOG = LoggerFactory.getLogger(DamageWatch.class);

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The danger of a dispute, which the member's health and status show, too. */
  static final String DISPUTED = "disputed-state";

  private final MemberCore core;
  private final DataDirectory directory;
  private final StateComparison comparison;
  private final RepairService repairs;
  private final long lastDamageUnixMs;
  private final Dangers.Danger damagedMember;
  private final Dangers.Danger repairedDamage;
  private final Dangers.Danger outvotedStore;
  private final Dangers.Danger disputedState;
  private final Periodic timer;

  /** The newest one, which may not be on the disk yet. */
  private volatile Dispute dispute;

  // Confined to the thread for files.
  private final LogThrottle failures = new LogThrottle(TimeUnit.MINUTES.toNanos(10));
  private @Nullable List<String> recordedPeers;
  private Dispute recordedDispute;
  private boolean hasKeptFiles;

  /** Answers other members from now on, with or without a leader. Raft has started. Blocks. */
  DamageWatch(MemberCore core) {
    this.core = core;
    this.directory = core.storage().directory();
    Loop loop = core.loops().peer();
    RaftDriver raft = core.raft();
    ClusterNetwork network = core.network();
    recordedDispute = directory.dispute().read();
    dispute = recordedDispute;
    comparison =
        new StateComparison(
            loop,
            core.info().memberId(),
            raft,
            network::compare,
            new Store(),
            this::markedMembers,
            core.fatal());
    repairs =
        new RepairService(
            loop,
            raft,
            raft.links(),
            comparison::isDisputed,
            index -> raft.appliedTerm(loop, index),
            memberId -> network.sendForRepair(memberId, core.snapshots().source()));
    core.snapshots().sendOnlyTo(comparison::admitsSnapshot);
    network.leaderRequests().openForDamage(comparison, repairs);

    lastDamageUnixMs = directory.repairs().lastDamageUnixMs();
    hasKeptFiles = true; // until the first check has looked
    DamageMetrics.register(
        core.metrics(),
        core.scrubber()::lastCompletedUnixMs,
        repairs::damagedMembers,
        lastDamageUnixMs);
    Dangers dangers = core.dangers();
    damagedMember = dangers.declare("damaged-member", "Another member is damaged");
    repairedDamage = dangers.declare("repaired-damage", "This member has repaired damage");
    outvotedStore = dangers.declare("outvoted-store", "An outvoted store waits for a decision");
    disputedState = dangers.declare(DISPUTED, "The state of this member is disputed");
    checkDispute();
    timer = new Periodic(core.loops().files(), CHECK_INTERVAL_NS, this::check);
  }

  /** Starts the periodic work, once the member has caught up and has its place in the cluster. */
  void start() {
    comparison.start();
    timer.start();
  }

  void stop() {
    comparison.stop();
    timer.stop();
  }

  private Set<Long> markedMembers() {
    return repairs.damagedMembers().keySet();
  }

  private void check() {
    checkOtherMembers();
    checkDispute();
    if (core.clock().unixMs() - lastDamageUnixMs < RepairDecision.PROBATION_MS) {
      repairedDamage.raise("Check its disk: a second damage within a day stops the member.");
    } else {
      repairedDamage.clear();
    }
    recordDispute();
    try {
      recordPeers();
      if (hasKeptFiles) {
        checkKeptFiles();
      }
    } catch (IOException e) {
      warnNotRecorded(e);
    }
  }

  private void warnNotRecorded(IOException cause) {
    if (failures.tryAcquire(System.nanoTime())) {
      LOG.warn(
          "data-dir: {}: the records for repairs are not updated yet: {}",
          directory.root(),
          IoReason.of(cause));
    }
  }

  private void checkDispute() {
    Dispute undecided = comparison.undecidedDispute();
    if (undecided.isOpen()) {
      String names =
          undecided.dissenters().keySet().stream()
              .sorted()
              .map(core.names()::of)
              .collect(Collectors.joining(" and "));
      disputedState.raise(
          "It differs from that of "
              + names
              + ", and no majority has decided. Start the members that are down; see"
              + " docs/reference/damage.md.");
    } else {
      disputedState.clear();
    }
  }

  /** The next check repeats a write that fails. */
  private void recordDispute() {
    Dispute newest = dispute;
    try {
      if (!newest.equals(recordedDispute)) {
        directory.dispute().write(newest);
        recordedDispute = newest;
      }
    } catch (IOException e) {
      warnNotRecorded(e);
    }
  }

  private void checkOtherMembers() {
    Set<Long> damaged = markedMembers();
    if (damaged.isEmpty()) {
      damagedMember.clear();
    } else {
      String names = damaged.stream().map(core.names()::of).collect(Collectors.joining(" and "));
      damagedMember.raise(
          "The log of " + names + " says whether it repairs itself, or what to do.");
    }
  }

  private void recordPeers() throws IOException {
    List<String> peers =
        core.apply().view().members().list().stream()
            .filter(member -> member.getID() != core.info().memberId())
            .flatMap(member -> member.getPeerURLsList().stream())
            .toList();
    if (!peers.equals(recordedPeers)) {
      directory.record(KnownClusterFile.PEERS, peers);
      recordedPeers = peers;
    }
  }

  private void checkKeptFiles() throws IOException {
    directory.repairs().deleteDamaged();
    List<Path> outvoted = directory.repairs().outvotedStores();
    hasKeptFiles = !outvoted.isEmpty();
    if (hasKeptFiles) {
      outvotedStore.raise(
          "If a disk was set back, it may hold writes that the cluster has lost; see"
              + " docs/reference/damage.md."
              + " Otherwise delete member/"
              + outvoted.get(0).getFileName()
              + " in the data directory.");
    } else {
      outvotedStore.clear();
    }
  }

  private final class Store implements StateComparison.Store {
    @Override
    public Future<Void> verify() {
      return core.scrubber().verifyNow(core.loops().peer());
    }

    @Override
    public boolean isInherited() {
      return directory.engines().isInherited();
    }

    @Override
    public void confirm(long index) {
      if (isInherited()) {
        core.loops().transfer().execute(() -> recordConfirmation(index));
      }
    }

    @Override
    public Dispute storedDispute() {
      return dispute;
    }

    @Override
    public void store(Dispute changed) {
      dispute = changed;
      core.loops().files().execute(DamageWatch.this::recordDispute);
    }

    private void recordConfirmation(long index) {
      try {
        directory.engines().confirm(index);
      } catch (IOException e) {
        LOG.debug("the store is confirmed again after the next start", e);
      }
    }
  }
}
