package io.mooring.member;

import io.mooring.base.HealthWarnings;
import io.mooring.base.IoReason;
import io.mooring.base.LogThrottle;
import io.mooring.damage.HashMismatch;
import io.mooring.damage.RepairDecision;
import io.mooring.eventloop.Periodic;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.KnownClusterFile;
import io.mooring.metrics.CorruptionMetrics;
import io.mooring.store.ReplicatedStore;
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
 * <p>Start it once the member has caught up and joined the cluster.
 */
final class CorruptionReporter extends Periodic {

  private static final Logger LOG = LoggerFactory.getLogger(CorruptionReporter.class);

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The health warning for a state hash mismatch, which also affects health checks and status. */
  static final String HASH_MISMATCH = "disputed-state";

  private final OpenedMember opened;
  private final ReplicatedStore store;
  private final DataDirectory directory;
  private final long lastCorruptionUnixMs;
  private final HealthWarnings.HealthWarning corruptMember;
  private final HealthWarnings.HealthWarning repairedCorruption;
  private final HealthWarnings.HealthWarning divergedStore;
  private final HealthWarnings.HealthWarning hashMismatch;

  // Confined to the log-files thread.
  private final LogThrottle failureLogThrottle = new LogThrottle(TimeUnit.MINUTES.toNanos(10));
  private @Nullable List<String> recordedPeers;
  private boolean hasPreservedFiles;

  /** Reports a persisted state hash mismatch immediately, even without a leader. Blocks. */
  CorruptionReporter(MemberCore core) {
    super(core.opened.loops.files(), CHECK_INTERVAL_NS);
    this.opened = core.opened;
    this.store = core.store();
    this.directory = opened.storage.directory();
    lastCorruptionUnixMs = directory.repairs().lastCorruptionUnixMs();
    hasPreservedFiles = true; // assumed until the first check
    CorruptionMetrics.register(
        opened.metrics,
        store.scrubber()::lastCompletedUnixMs,
        store.repairs()::corruptMembers,
        lastCorruptionUnixMs);
    HealthWarnings warnings = opened.warnings;
    corruptMember = warnings.declare("damaged-member", "Another member has corrupted data");
    repairedCorruption =
        warnings.declare("repaired-damage", "This member recently repaired data corruption");
    divergedStore = warnings.declare("outvoted-store", "A diverged store needs review");
    hashMismatch = warnings.declare(HASH_MISMATCH, "State hash mismatch between members");
    checkHashMismatch();
  }

  @Override
  protected void tick() {
    checkOtherMembers();
    checkHashMismatch();
    if (opened.clock.unixMs() - lastCorruptionUnixMs < RepairDecision.RECURRENCE_WINDOW_MS) {
      repairedCorruption.raise(
          "Check its disk. If corruption is detected again within 24 hours, the member will stop.");
    } else {
      repairedCorruption.clear();
    }
    try {
      recordPeers();
      if (hasPreservedFiles) {
        checkPreservedFiles();
      }
    } catch (IOException e) {
      logRecordFailure(e);
    }
  }

  private void logRecordFailure(IOException cause) {
    if (failureLogThrottle.tryAcquire(System.nanoTime())) {
      LOG.warn(
          "data-dir: {}: failed to update the repair records: {}",
          directory.root(),
          IoReason.of(cause));
    }
  }

  private void checkHashMismatch() {
    HashMismatch mismatch = store.comparison().reportedMismatch();
    if (mismatch.isUnresolved()) {
      String names =
          mismatch.dissenters().keySet().stream()
              .sorted()
              .map(opened.names::of)
              .collect(Collectors.joining(" and "));
      hashMismatch.raise(
          "This member's state differs from that of "
              + names
              + ", and neither state has a quorum. Start any members that are down; see"
              + " docs/reference/damage.md.");
    } else {
      hashMismatch.clear();
    }
  }

  private void checkOtherMembers() {
    Set<Long> corrupt = store.corruptMembers();
    if (corrupt.isEmpty()) {
      corruptMember.clear();
    } else {
      String names = corrupt.stream().map(opened.names::of).collect(Collectors.joining(" and "));
      corruptMember.raise(
          "Check the server log of " + names + " for repair progress or instructions.");
    }
  }

  private void recordPeers() throws IOException {
    List<String> peers =
        store.apply().view().members().list().stream()
            .filter(member -> member.getID() != opened.info.memberId())
            .flatMap(member -> member.getPeerURLsList().stream())
            .toList();
    if (!peers.equals(recordedPeers)) {
      directory.recordPeerUrls(KnownClusterFile.PEERS, peers);
      recordedPeers = peers;
    }
  }

  private void checkPreservedFiles() throws IOException {
    directory.repairs().deleteCorrupt();
    List<Path> divergedStores = directory.repairs().divergedStores();
    hasPreservedFiles = !divergedStores.isEmpty();
    if (hasPreservedFiles) {
      divergedStore.raise(
          "If a disk was rolled back, this store may contain writes that the cluster has lost; see"
              + " docs/reference/damage.md. Otherwise, delete member/"
              + divergedStores.get(0).getFileName()
              + " from the data directory.");
    } else {
      divergedStore.clear();
    }
  }
}
