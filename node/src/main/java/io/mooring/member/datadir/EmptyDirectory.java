package io.mooring.member.datadir;

import io.mooring.api.internalpb.KnownCluster;
import io.mooring.api.os.FileModes;
import io.mooring.base.Check;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The data directory of a member that is still looking for its cluster, locked while this object is
 * open. It stores the directory ID, from which the member ID is derived. The ID survives a restart,
 * because the cluster may already have added the member. Any cluster that the member has seen is
 * persisted too. All methods block.
 */
public final class EmptyDirectory implements AutoCloseable {

  private final Path root;
  private final DirectoryLock lock;
  private final Syncs syncs;
  private DirectoryFile file;

  private EmptyDirectory(Path root, DirectoryLock lock, @Nullable Path walDir, Syncs syncs)
      throws IOException {
    this.root = root;
    this.lock = lock;
    this.syncs = syncs;
    Check.that(MemberFolder.format(root) == null, "the directory is not empty");
    DataDirectory.checkNoRestore(root);
    LogDirectory log = new LogDirectory(root, walDir);
    log.checkCreatable();
    Path member = DataFile.MEMBER.in(root);
    if (Files.exists(DataFile.FIRST_START.in(root))) {
      // A first startup that was killed never connected to a peer, and this one may get different
      // IDs.
      try (log) {
        log.discard();
      }
      new EngineGenerations(root, syncs).discard();
    } else if (!Files.isDirectory(member)) {
      Files.createDirectory(member, FileModes.privateDirectory());
      syncs.syncDirectory(root);
      if (syncs == Syncs.ON) {
        DataDirectory.syncParents(root);
      }
    }
    DirectoryFile stored = DirectoryFile.read(root);
    boolean unused = stored != null && stored.ids().getServedCount() == 0;
    this.file = stored != null && unused ? stored : DirectoryFile.random();
    file.write(root, syncs);
  }

  /**
   * Locks a directory whose first startup has not completed, creating it if necessary.
   *
   * @throws io.mooring.base.StartupException if the directory is unusable; the message names the
   *     path and the remedy
   */
  public static EmptyDirectory open(Path path, @Nullable Path walDir, Syncs syncs) {
    Path root = path.toAbsolutePath().normalize();
    try {
      DataDirectory.createOrCheck(root);
      DirectoryLock lock = DirectoryLock.acquire(root);
      try {
        return new EmptyDirectory(root, lock, walDir, syncs);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
  }

  /** Returns the directory's random ID. */
  public long id() {
    return file.ids().getOwn();
  }

  /** Assigns the directory a new ID. */
  public void assignNewId() {
    store(DirectoryFile.random());
  }

  /** See {@link DirectoryFile#joining}. */
  public void setJoining(boolean joining) {
    store(new DirectoryFile(file.ids(), joining));
  }

  /** See {@link KnownClusterFile#MET}. */
  public KnownCluster seenCluster() {
    return KnownClusterFile.MET.read(root);
  }

  /** Records the cluster that the member has seen, replacing any other. Calls must not overlap. */
  public void storeSeenCluster(KnownCluster cluster) throws IOException {
    KnownClusterFile.MET.write(root, cluster, syncs);
  }

  private void store(DirectoryFile changed) {
    try {
      changed.write(root, syncs);
      file = changed;
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
  }

  @Override
  public void close() {
    try {
      lock.close();
    } catch (IOException e) {
      throw DataDirectory.error(root, e);
    }
  }
}
