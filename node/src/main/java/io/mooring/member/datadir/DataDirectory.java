package io.mooring.member.datadir;

import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.api.os.CurrentProcess;
import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.base.IoReason;
import io.mooring.base.StartupException;
import io.mooring.damage.Corruption;
import io.mooring.membership.CopyDecision.Location;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's data directory, which is locked while this object is open. {@link DataFile} lists its
 * entries.
 *
 * <p>The first startup writes FORMAT last. If FORMAT exists, the Raft log and the engine must exist
 * too: a member that has lost either is rejected, and is never mistaken for a new member.
 *
 * <p>A missing directory is created with mode 0700. An existing one, such as {@code /srv} or a
 * volume shared by a group, keeps its mode and any unrelated files, but everything that the member
 * creates inside it is private.
 */
public final class DataDirectory implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  static final List<String> OWN_ENTRIES =
      List.of(
          DataFile.LOCK.path(),
          DataFile.FORMAT_COPY.path(),
          DataFile.MEMBER.path(),
          DataFile.FIXTURES.path());

  private final Path root;
  private final @Nullable DirectoryLock lock;
  private final LogDirectory logDirectory;
  private final Syncs syncs;
  private final EngineGenerations engines;
  private final boolean isFirstStartup;
  private final boolean readOnly;
  private final Path log;
  private volatile FormatFile format;
  private volatile boolean closed;

  private DataDirectory(
      Path root, DirectoryLock lock, LogDirectory logDirectory, FormatFile expected, Syncs syncs)
      throws IOException {
    this.root = root;
    this.lock = lock;
    this.logDirectory = logDirectory;
    this.syncs = syncs;
    this.engines = new EngineGenerations(root, syncs);
    FormatFile stored = MemberFolder.format(root);
    this.isFirstStartup = stored == null;
    this.readOnly = false;
    if (stored == null) {
      this.format = expected;
      this.log = createMember();
    } else {
      stored.checkReadableBy(expected, root);
      checkCurrentFileExists();
      this.format = stored;
      this.log = logDirectory.open(stored.identity());
    }
  }

  private DataDirectory(
      Path root, @Nullable DirectoryLock shared, LogDirectory logDirectory, FormatFile expected)
      throws IOException {
    this.root = root;
    this.lock = shared;
    this.logDirectory = logDirectory;
    this.syncs = Syncs.ON;
    this.engines = new EngineGenerations(root, syncs);
    this.isFirstStartup = false;
    this.readOnly = true;
    FormatFile stored = MemberFolder.format(root);
    if (stored == null) {
      throw error(root, "contains no member data");
    }
    stored.checkReadableBy(expected, root);
    checkCurrentFileExists();
    this.format = stored;
    this.log = logDirectory.openReadOnly(stored.identity());
  }

  /**
   * Opens an existing member's directory without modifying it, and locks out running members.
   * {@link #clearCorruptionMarker} is the only write method that the caller may use.
   *
   * @param walDir where to look for the Raft log if {@code member/log} doesn't lead to one
   * @throws StartupException if the directory is unusable; the message names the path and the
   *     remedy
   */
  public static DataDirectory openReadOnly(Path path, FormatFile expected, @Nullable Path walDir) {
    Path root = path.toAbsolutePath().normalize();
    try {
      DirectoryLock shared =
          DirectoryLock.acquireShared(root, DataFile.LOCK.path(), message -> error(root, message));
      LogDirectory log = new LogDirectory(root, walDir);
      try {
        return new DataDirectory(root, shared, log, expected);
      } catch (IOException | RuntimeException e) {
        try (shared;
            log) {
          throw e;
        }
      }
    } catch (IOException e) {
      throw error(root, e);
    }
  }

  /**
   * Locks and opens a directory, creating it if necessary.
   *
   * @param expected the format to write on first startup; on a restart, its engine must match the
   *     stored one
   * @throws StartupException if the directory is unusable; the message names the path and the
   *     remedy
   */
  public static DataDirectory open(Path path, FormatFile expected) {
    return open(path, expected, null);
  }

  /**
   * Locks and opens a directory, creating it if necessary.
   *
   * @param expected the format to write on first startup; on a restart, its engine must match the
   *     stored one
   * @param walDir the Raft log's location; see {@link LogDirectory}. Null leaves the log where it
   *     is, which on first startup is inside the data directory
   * @throws StartupException if the directory is unusable; the message names the path and the
   *     remedy
   */
  public static DataDirectory open(Path path, FormatFile expected, @Nullable Path walDir) {
    return open(path, expected, walDir, Syncs.ON);
  }

  /** Like {@link #open(Path, FormatFile, Path)}, but allows fsync to be disabled. */
  public static DataDirectory open(
      Path path, FormatFile expected, @Nullable Path walDir, Syncs syncs) {
    Path root = path.toAbsolutePath().normalize();
    try {
      createOrCheck(root);
      DirectoryLock lock = DirectoryLock.acquire(root);
      LogDirectory log = new LogDirectory(root, walDir);
      try {
        return new DataDirectory(root, lock, log, expected, syncs);
      } catch (IOException | RuntimeException e) {
        try (lock;
            log) {
          throw e;
        }
      }
    } catch (IOException e) {
      throw error(root, e);
    }
  }

  /** Returns the directory's absolute path. */
  public Path root() {
    return root;
  }

  /** Whether this is the first startup. */
  public boolean isFirstStartup() {
    return isFirstStartup;
  }

  /** Returns the stored format or, on first startup, the one that will be written. */
  public FormatFile format() {
    return format;
  }

  /** Returns the directory that contains the Raft log segments. */
  public Path log() {
    return log;
  }

  /** Returns the file in which automatic compaction stores its revision samples. */
  public Path revisionSamples() {
    return DataFile.REVISIONS.in(root);
  }

  /** Returns the file in which the catalog's recent departures are saved at shutdown. */
  public Path departures() {
    return DataFile.DEPARTURES.in(root);
  }

  /**
   * Reads the directory IDs. A directory that is new or from an older release has no ID, and is
   * assigned one. If the new ID cannot be saved, for example on a full disk, the member runs
   * without an ID.
   */
  public DirectoryFile directoryFile() throws IOException {
    DirectoryFile stored = DirectoryFile.read(root);
    if (stored != null && isFirstStartup && stored.ids().getServedCount() > 0) {
      stored = null; // left over from data that has been deleted
    }
    if (stored != null && stored.ids().getOwn() != 0) {
      return stored;
    }
    DirectoryFile existing =
        stored == null ? new DirectoryFile(DirectoryIds.getDefaultInstance(), false) : stored;
    long own = DirectoryFile.random().ids().getOwn();
    DirectoryFile created = existing.withIds(existing.ids().toBuilder().setOwn(own).build());
    try {
      store(created);
      return created;
    } catch (IOException e) {
      LOG.warn(
          "data-dir: {}: failed to save the directory ID; will retry at the next startup: {}",
          root,
          reason(e));
      return existing;
    }
  }

  /** Returns the name and peer URLs of the previous startup, or null if it didn't record them. */
  public @Nullable Location previousLocation() throws IOException {
    DirectoryFile stored = DirectoryFile.read(root);
    return stored == null ? null : stored.location();
  }

  /** Replaces the DIRECTORIES file. Calls must not overlap. Blocks. */
  public void store(DirectoryFile file) throws IOException {
    file.write(root, syncs);
  }

  /** Atomically replaces a file in this directory. Thread-safe; blocks. */
  public void replace(Path file, byte[] content) throws IOException {
    syncs.replace(file, content);
  }

  /**
   * Returns the engine directories. Call {@link EngineGenerations#recover} before opening the live
   * engine.
   */
  public EngineGenerations engines() {
    return engines;
  }

  /**
   * Makes the next engine generation live, and records its engine. The generation must be complete
   * and durable. Renaming member/FORMAT is the commit point; {@link #completeStartup} updates the
   * copy.
   */
  public void switchEngine(ConfiguredEngine engine) throws IOException {
    FormatFile converted =
        engine.formatFile(format.identity()).withCorruptionMarker(format.corruptionMarker());
    engines.markConversionComplete(converted.engine());
    converted.write(DataFile.FORMAT.in(root), syncs);
    format = converted;
    engines.switchToNext();
  }

  /**
   * Completes a startup whose Raft log and engine match the format. Once a first startup has
   * completed, both must always exist.
   */
  public void completeStartup() {
    try {
      logDirectory.recordOwner(syncs);
      if (isFirstStartup) {
        engines.syncLive();
        format.write(DataFile.FORMAT.in(root), syncs);
      }
      updateFormatFiles();
      Files.deleteIfExists(DataFile.FIRST_START.in(root));
    } catch (IOException e) {
      throw error(root, e);
    }
  }

  /**
   * Begins a recovery by recording this directory as the Raft log's owner, as {@link
   * #completeStartup} does.
   *
   * @throws StartupException if the log may belong to another directory
   */
  public void beginRecovery() throws IOException {
    logDirectory.checkRecoverable();
    logDirectory.recordOwner(syncs);
  }

  /**
   * Turns a read replica's directory into that of a member of a new cluster. Renaming member/FORMAT
   * is the commit point. The member table still lists only the old members, which reject the new
   * cluster ID, so the member can do nothing until it is recovered like any other. Blocks.
   */
  public void promoteReplica() throws IOException {
    syncs.replace(DataFile.PROMOTED.in(root), new byte[0]);
    FormatFile promoted =
        FormatFile.of(format.engine(), format.engineFormat(), format.identity().promoted())
            .withCorruptionMarker(format.corruptionMarker());
    promoted.write(DataFile.FORMAT.in(root), syncs);
    format = promoted;
    updateFormatFiles();
  }

  /** Returns whether the member has not started since {@link #promoteReplica}. Blocks. */
  public boolean hasPromotionMarker() {
    return Files.exists(DataFile.PROMOTED.in(root));
  }

  /** Returns whether this is the first startup since {@link #promoteReplica}, only once. Blocks. */
  public boolean clearPromotionMarker() {
    return DataFile.PROMOTED.in(root).toFile().delete();
  }

  /**
   * Durably marks the member as corrupt, unless its existing marker is at least as severe. Calls
   * must not overlap. Blocks.
   *
   * @return false if there is no member to mark, because the directory is closed or its first
   *     startup has not completed
   */
  public boolean markCorrupt(Corruption corruption, long nowUnixMs) throws IOException {
    Path file = DataFile.FORMAT.in(root);
    if (closed || (isFirstStartup && !Files.exists(file))) {
      return false;
    }
    CorruptionMarker before = format.corruptionMarker();
    if (before != null && !corruption.isMoreSevereThan(before.corruption())) {
      return true;
    }
    FormatFile marked =
        format.withCorruptionMarker(
            new CorruptionMarker(corruption, before == null ? nowUnixMs : before.foundUnixMs()));
    try {
      marked.write(file, syncs);
    } catch (IOException noSpace) {
      syncs.overwrite(file, marked.bytes()); // a torn FORMAT also keeps the member from voting
    }
    format = marked;
    updateFormatFiles();
    return true;
  }

  /** Removes the corruption marker, if there is one. Blocks. */
  public void clearCorruptionMarker() throws IOException {
    if (format.corruptionMarker() != null) {
      FormatFile unmarked = format.withCorruptionMarker(null);
      unmarked.write(DataFile.FORMAT.in(root), syncs);
      format = unmarked;
      updateFormatFiles();
    }
  }

  /** Returns the file that records a state hash mismatch. */
  public HashMismatchFile hashMismatchFile() {
    return new HashMismatchFile(root, syncs);
  }

  /** Returns the records that repairs have left in this directory. */
  public RepairRecords repairs() {
    return new RepairRecords(this, syncs);
  }

  /** Replaces one of the files that list a cluster's peer URLs. Calls must not overlap. Blocks. */
  public void recordPeerUrls(KnownClusterFile file, List<String> peerUrls) throws IOException {
    KnownCluster.Builder cluster =
        KnownCluster.newBuilder().setClusterId(format.identity().clusterId());
    file.write(root, cluster.addAllPeerUrls(peerUrls).build(), syncs);
  }

  /**
   * Writes whichever FORMAT file is missing, and updates the copy. Failures are only logged,
   * because one file is enough and startup must succeed on a full disk.
   */
  private void updateFormatFiles() {
    try {
      if (!Files.exists(DataFile.FORMAT.in(root))) {
        format.write(DataFile.FORMAT.in(root), syncs);
      }
      Path copy = DataFile.FORMAT_COPY.in(root);
      FormatFile copied = FormatFile.readIfValid(root, DataFile.FORMAT_COPY.path());
      if (copied == null && Files.exists(copy, LinkOption.NOFOLLOW_LINKS)) {
        LOG.warn(
            "data-dir: {}: FORMAT is corrupted or belongs to another program, and was left"
                + " unchanged; to run an older release, replace it with a copy of member/FORMAT",
            root);
      } else if (!format.equals(copied)) {
        format.write(copy, syncs);
      }
    } catch (IOException e) {
      LOG.warn("data-dir: {}: failed to copy FORMAT: {}", root, reason(e));
    }
  }

  /** Logs a warning, as etcd does, if other users can access the directory. */
  public void warnIfShared() {
    try {
      Optional<String> mode = FileModes.sharedMode(root);
      if (mode.isPresent()) {
        LOG.warn(
            "data-dir: {}: mode {} allows access by other users; this member's files are private,"
                + " but mode 0700 is recommended",
            root,
            mode.get());
      }
    } catch (IOException e) {
      throw error(root, e);
    }
  }

  @Override
  public void close() {
    closed = true;
    try (lock) {
      logDirectory.close();
    } catch (IOException e) {
      throw error(root, e);
    }
    if (!readOnly) {
      FileOwnership.restoreAfterRun(root, log);
    }
  }

  /**
   * Creates the directory if it is missing, and rejects an unsuitable one before anything is
   * written.
   */
  static void createOrCheck(Path root) throws IOException {
    if (Files.exists(root) && !Files.isDirectory(root)) {
      throw new NotDirectoryException(root.toString());
    }
    if (!Files.exists(root)) {
      Files.createDirectories(root, FileModes.privateDirectory());
    } else if (!Files.exists(DataFile.FORMAT_COPY.in(root))) {
      checkEntryOwners(root);
    }
  }

  /**
   * If others can write to the directory, another user could redirect or read a new member's data
   * by creating an entry with one of our names. Root and the directory's owner are exempt, since
   * they have access anyway.
   */
  private static void checkEntryOwners(Path root) throws IOException {
    if (!FileModes.isWritableByOthers(root)) {
      return;
    }
    for (String name : OWN_ENTRIES) {
      Path entry = root.resolve(name);
      if (Files.exists(entry, LinkOption.NOFOLLOW_LINKS)) {
        int owner = FileModes.ownerId(entry, LinkOption.NOFOLLOW_LINKS);
        if (owner != FileModes.ROOT
            && owner != FileModes.ownerId(root)
            && owner != CurrentProcess.userId()) {
          throw error(
              root,
              "is writable by other users, and %s in it is owned by user %s; chown or remove it"
                  .formatted(name, owner));
        }
      }
    }
  }

  private void checkCurrentFileExists() throws IOException {
    if (!Files.exists(DataFile.CURRENT.in(root))) {
      throw missingFileError(root, "member/CURRENT");
    }
  }

  static void checkNoRestore(Path root) {
    if (Files.exists(DataFile.MEMBER.in(DataFile.RESTORING.in(root)))) {
      throw error(
          root,
          "a restore did not complete; run it again, or remove "
              + DataFile.RESTORING.path()
              + " to start with an empty directory");
    }
  }

  /** Begins a first startup, or retries one that was killed. Returns the Raft log's directory. */
  private Path createMember() throws IOException {
    checkNoRestore(root);
    logDirectory.checkCreatable();
    FormatFile former = FormatFile.readIfValid(root, DataFile.FORMAT_COPY.path());
    if (former != null) {
      LOG.warn(
          "data-dir: {}: the data of member {} has been removed; starting as a new member",
          root,
          Long.toHexString(former.identity().memberId()));
      // Delete the stale copy before the new folder has any data, or it would appear to describe
      // that data.
      Files.delete(DataFile.FORMAT_COPY.in(root));
      syncs.syncDirectory(root);
    }
    Path member = DataFile.MEMBER.in(root);
    if (!Files.isDirectory(member)) {
      Files.createDirectory(member, FileModes.privateDirectory());
    }
    syncs.replace(DataFile.FIRST_START.in(root), new byte[0]);
    Path created = logDirectory.create();
    engines.create();
    syncs.syncDirectory(member);
    syncs.syncDirectory(root);
    if (syncs == Syncs.ON) {
      syncParents(root);
    }
    return created;
  }

  /**
   * Syncs a directory's ancestors. This startup or a command just before it may have created them,
   * in which case a power failure could remove the directory and all its data. Skips ancestors that
   * are on another file system, or that this user cannot read or write.
   */
  static void syncParents(Path directory) throws IOException {
    Path real = directory.toRealPath();
    OptionalLong device = FileOps.device(real);
    for (Path parent = real.getParent(); parent != null; parent = parent.getParent()) {
      try {
        if (Files.isWritable(parent) && FileOps.device(parent).equals(device)) {
          FileOps.syncDirectory(parent);
        }
      } catch (AccessDeniedException unreadable) {
        LOG.debug("skipping fsync of {}, which this user cannot read", parent);
      }
    }
  }

  private static String reason(IOException e) {
    if (e instanceof NotDirectoryException) {
      return "is not a directory";
    }
    if (e instanceof AccessDeniedException denied) {
      return "permission denied for " + denied.getFile() + IoReason.ownerHint(denied);
    }
    if (e instanceof FileSystemException fault) {
      return "cannot use " + fault.getFile() + ": " + reason(fault);
    }
    return String.valueOf(e.getMessage());
  }

  /** Returns the reason, falling back to the exception's type if it has none. */
  private static String reason(FileSystemException fault) {
    @Nullable String why = fault.getReason();
    if (why != null) {
      return why;
    }
    return fault instanceof NoSuchFileException
        ? "no such file or directory"
        : fault.getClass().getSimpleName();
  }

  public static StartupException error(Path root, String message) {
    return new StartupException("data-dir: " + root + ": " + message);
  }

  public static StartupException error(Path root, IOException cause) {
    return error(root, reason(cause));
  }

  /** Returns the error for a member that has lost some of its files. */
  static StartupException missingFileError(Path root, String missing) {
    return new DamagedDirectoryException(
        root,
        missing
            + " is missing, but this member has been in use; restore it, or replace the member");
  }
}
