package io.mooring.member;

import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.storage.MvccEngine;
import io.mooring.base.Check;
import io.mooring.base.StartupException;
import io.mooring.config.NodeConfig;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.log.SegmentLog;
import io.mooring.member.bootstrap.Bootstrap;
import io.mooring.member.bootstrap.LeaderSearch;
import io.mooring.member.datadir.DamagedDirectoryException;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.EmptyDirectory;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.Identity;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.member.datadir.OfflineDirectory;
import io.mooring.member.datadir.Syncs;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.StartupProbes;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens a read replica. Its data directory is only a cache, so it is discarded instead of repaired:
 *
 * <pre>
 *   the directory                          the replica
 *   is empty                               waits for a leader, and starts from nothing
 *   is corrupt, or has never caught up     does the same, and discards it
 *   has another history than the leader    discards it (R38)
 *   cannot be opened with these settings   keeps it, and fails to start
 *   is usable                              starts from it, even if no leader responds
 * </pre>
 *
 * <p>Nothing is discarded until a leader has accepted the replica, so a mistake in the settings
 * loses no data. Runs on the startup thread, and blocks.
 */
final class ReplicaStartup {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaStartup.class);
  private static final long RETRY_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(250);

  private final NodeConfig config;
  private final Host host;
  private final Loops loops;
  private final MemberTls tls;
  private final Path root;
  private final LeaderSearch search;
  private volatile String problem = "looking for the leader";

  ReplicaStartup(NodeConfig config, Host host, Loops loops, MemberTls tls) {
    this.config = config;
    this.host = host;
    this.loops = loops;
    this.tls = tls;
    this.root = config.dataDir().toAbsolutePath().normalize();
    this.search = OpenedMember.leaderSearch(config, host, loops, tls);
  }

  /**
   * Prepares the data directory and opens the replica.
   *
   * @param opener opens it
   * @throws StartupException if the leader rejects the replica, with the reason
   */
  OpenedMember open(Function<Enrollment, OpenedMember> opener) {
    FormatFile stored = MemberFolder.format(root);
    if (stored == null) {
      return startFromNothing(null, opener);
    }
    stored.checkRole(/* asReplica= */ true, root);
    if (stored.corruptionMarker() != null) {
      return startFromNothing("it is corrupted", opener);
    }
    DirectoryFile file = readDirectoryFile();
    if (file == null || file.joining()) {
      return startFromNothing("it is incomplete", opener);
    }
    LeaderSearch.Result found = searchOnce();
    if (file.rejectedAsCopy() || found.supersedes(stored.identity().clusterId(), file.ids())) {
      return startFromNothing(
          "it is from another cluster, or from before a recovery, restore or rollback", opener);
    }
    try {
      return opener.apply(new ExistingCopy());
    } catch (StartupException e) {
      if (!provesDamage(e) || found.leader() == null || host.closing().getAsBoolean()) {
        throw e;
      }
      return startFromNothing(String.valueOf(e.getMessage()), opener);
    }
  }

  /** Any other failure may come from a setting or the machine, and leaves the data usable. */
  private boolean provesDamage(StartupException failure) {
    FormatFile stored = MemberFolder.format(root);
    return failure instanceof DamagedDirectoryException
        || (stored != null && stored.corruptionMarker() != null);
  }

  private @Nullable DirectoryFile readDirectoryFile() {
    try {
      return DirectoryFile.read(root);
    } catch (StartupException corrupt) {
      return null;
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
  }

  /**
   * Waits for a leader, and opens an empty directory.
   *
   * @param reasonToDiscard null if the directory has no data
   */
  private OpenedMember startFromNothing(
      @Nullable String reasonToDiscard, Function<Enrollment, OpenedMember> opener) {
    ClusterDescription leader = awaitLeader();
    if (reasonToDiscard != null) {
      OfflineDirectory.discardMember(root);
      LOG.warn("discarded this read replica's copy of the data: {}", reasonToDiscard);
    }
    // This removes what an interrupted first startup has left.
    EmptyDirectory.open(root, config.disk().walDir(), Syncs.of(config.disk().syncs())).close();
    return opener.apply(new NewCopy(config, leader));
  }

  private ClusterDescription awaitLeader() {
    InternalListeners probes =
        OpenedMember.startMetricsListeners(
            loops.peer(), config, tls, new StartupProbes("leader", () -> problem));
    try {
      LeaderSearch.Result found = searchOnce();
      while (found.leader() == null) {
        if (!found.problem().equals(problem)) {
          problem = found.problem();
          LOG.warn("this read replica is waiting for the leader: {}", problem);
        }
        if (host.closing().getAsBoolean()) {
          throw new StartupException("startup aborted: " + problem);
        }
        pause();
        found = searchOnce();
      }
      return Check.present(found.leader(), "no leader");
    } finally {
      BlockingFutures.await(probes.close(), "closing the health check listeners");
    }
  }

  private LeaderSearch.Result searchOnce() {
    LeaderSearch.Result found = BlockingFutures.await(search.run(List.of()), "finding the leader");
    if (found.leader() != null && !found.problem().isEmpty()) {
      throw new StartupException(
          "read-replica: the leader rejected this replica: " + found.problem());
    }
    return found;
  }

  private void pause() {
    Promise<Void> elapsed = loops.peer().promise();
    loops.peer().execute(() -> loops.peer().timer(RETRY_DELAY_NS, elapsed::complete));
    BlockingFutures.await(elapsed.future(), "finding the leader");
  }

  /** Records which history an empty directory copies, before it receives any of it (R38). */
  private record NewCopy(NodeConfig config, ClusterDescription leader) implements Enrollment {
    @Override
    public Bootstrap begin() {
      return Bootstrap.ofReplica(config, leader);
    }

    @Override
    public Result complete(
        Bootstrap bootstrap,
        @Nullable Identity owner,
        DataDirectory directory,
        SegmentLog log,
        MvccEngine engine)
        throws IOException {
      long own = directory.directoryFile().ids().getOwn();
      DirectoryIds leaderIds = leader.getReplicaVerdict().getDirectories();
      DirectoryFile file = new DirectoryFile(leaderIds.toBuilder().setOwn(own).build(), true);
      directory.store(file);
      return new Result(bootstrap, file, false);
    }
  }

  /** Leaves a directory as it is, because {@link #open} has already checked it. */
  private final class ExistingCopy implements Enrollment {
    @Override
    public Bootstrap begin() {
      throw DataDirectory.error(root, "was emptied during startup; try again");
    }

    @Override
    public Result complete(
        Bootstrap bootstrap,
        @Nullable Identity owner,
        DataDirectory directory,
        SegmentLog log,
        MvccEngine engine)
        throws IOException {
      return new Result(bootstrap, directory.directoryFile(), false);
    }
  }
}
