package io.mooring.member;

import io.mooring.base.Dangers;
import io.mooring.base.IoReason;
import io.mooring.base.LogThrottle;
import io.mooring.damage.Dispute;
import io.mooring.damage.RepairDecision;
import io.mooring.eventloop.Periodic;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.metrics.DamageMetrics;
import io.mooring.replica.Replica;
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
 * Reports corruption and state hash mismatches to the operator through health warnings and metrics.
 * Also keeps {@link KnownClusterFile#PEERS} up to date.
 *
 * <p>Start it once the member has caught up and has its place in the cluster.
 */
final class DamageWatch extends Periodic {

  private static final Logger LOG = LoggerFactory.getLogger(DamageWatch.class);

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The health warning for a state hash mismatch, which also affects health checks and status. */
  static final String DISPUTED = "disputed-state";

  private final OpenedMember opened;
  private final Replica replica;
  private final DataDirectory directory;
  private final long lastDamageUnixMs;
  private final Dangers.Danger damagedMember;
  private final Dangers.Danger repairedDamage;
  private final Dangers.Danger outvotedStore;
  private final Dangers.Danger disputedState;

  // Confined to the log-files thread.
  private final LogThrottle failures = new LogThrottle(TimeUnit.MINUTES.toNanos(10));
  private @Nullable List<String> recordedPeers;
  private boolean hasKeptFiles;

  /** Reports a persisted state hash mismatch immediately, even without a leader. Blocks. */
  DamageWatch(MemberCore core) {
    super(core.opened.loops.files(), CHECK_INTERVAL_NS);
    this.opened = core.opened;
    this.replica = core.replica();
    this.directory = opened.storage.directory();
    lastDamageUnixMs = directory.repairs().lastDamageUnixMs();
    hasKeptFiles = true; // assumed until the first check
    DamageMetrics.register(
        opened.metrics,
        replica.scrubber()::lastCompletedUnixMs,
        replica.repairs()::damagedMembers,
        lastDamageUnixMs);
    Dangers dangers = opened.dangers;
    damagedMember = dangers.declare("damaged-member", "Another member has corrupted data");
    repairedDamage =
        dangers.declare("repaired-damage", "This member recently repaired data corruption");
    outvotedStore = dangers.declare("outvoted-store", "A diverged store needs review");
    disputedState = dangers.declare(DISPUTED, "State hash mismatch between members");
    checkDispute();
  }

  @Override
  protected void tick() {
    checkOtherMembers();
    checkDispute();
    if (opened.clock.unixMs() - lastDamageUnixMs < RepairDecision.PROBATION_MS) {
      repairedDamage.raise(
          "Check its disk. If corruption is detected again within 24 hours, the member will stop.");
    } else {
      repairedDamage.clear();
    }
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
          "data-dir: {}: failed to update the repair records: {}",
          directory.root(),
          IoReason.of(cause));
    }
  }

  private void checkDispute() {
    Dispute undecided = replica.comparison().undecidedDispute();
    if (undecided.isOpen()) {
      String names =
          undecided.dissenters().keySet().stream()
              .sorted()
              .map(opened.names::of)
              .collect(Collectors.joining(" and "));
      disputedState.raise(
          "This member's state differs from that of "
              + names
              + ", and neither state has a quorum. Start any members that are down; see"
              + " docs/reference/damage.md.");
    } else {
      disputedState.clear();
    }
  }

  private void checkOtherMembers() {
    Set<Long> damaged = replica.markedMembers();
    if (damaged.isEmpty()) {
      damagedMember.clear();
    } else {
      String names = damaged.stream().map(opened.names::of).collect(Collectors.joining(" and "));
      damagedMember.raise(
          "Check the server log of " + names + " for repair progress or instructions.");
    }
  }

  private void recordPeers() throws IOException {
    List<String> peers =
        replica.apply().view().members().list().stream()
            .filter(member -> member.getID() != opened.info.memberId())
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
          "If a disk was rolled back, this store may contain writes that the cluster has lost; see"
              + " docs/reference/damage.md. Otherwise, delete member/"
              + outvoted.get(0).getFileName()
              + " from the data directory.");
    } else {
      outvotedStore.clear();
    }
  }
}
