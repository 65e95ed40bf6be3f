package io.mooring.member.bootstrap;

import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Snapshot;
import io.mooring.backup.DatabaseLoader;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.log.SegmentLog;
import io.mooring.machine.cluster.MemberTable;

/**
 * Checks the first startup after a restore. A restore that isn't given the other members creates a
 * single-member cluster, and startup ignores {@code initial-cluster} once there is data. Three
 * machines restored that way would form three clusters, each accepting writes.
 */
public final class RestoreCheck {

  private RestoreCheck() {}

  /**
   * Rejects a member that was restored as a single-member cluster and has not run since, if its
   * settings list other members.
   *
   * @throws StartupException if the member is rejected; the message says how to proceed
   */
  public static void check(NodeConfig config, SegmentLog log, MvccEngine engine) {
    NodeConfig.Cluster cluster = config.cluster();
    boolean listsOtherMembers =
        cluster.members().size() > 1 || cluster.srv() != null || cluster.discovery() != null;
    // A restore leaves the log empty after the restored state, and a single-member cluster appends
    // to it on startup.
    boolean justRestored =
        log.previous().index() == DatabaseLoader.RESTORED_INDEX_AND_TERM
            && log.last().index() == DatabaseLoader.RESTORED_INDEX_AND_TERM;
    if (!listsOtherMembers || !justRestored || config.rules().forceNewCluster()) {
      return;
    }
    try (Snapshot snapshot = engine.snapshot()) {
      if (MemberTable.restore(snapshot).list().size() == 1) {
        throw new StartupException(
            ("data-dir: %s was restored as a single-member cluster, but the settings list other"
                    + " members. Move its member subdirectory elsewhere and restore again with this"
                    + " member's settings: mooring snapshot restore BACKUP --config-file FILE, or"
                    + " with --name, --initial-cluster and --initial-advertise-peer-urls. To run it"
                    + " alone and add the others as new members, run mooring recover, or start it"
                    + " once with --force-new-cluster")
                .formatted(config.dataDir()));
      }
    }
  }
}
