package io.mooring.member.datadir;

import io.mooring.api.internalpb.DirectoryIds;
import io.mooring.api.internalpb.KnownCluster;
import io.mooring.api.os.CurrentProcess;
import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.base.IoReason;
import io.mooring.base.StartException;
import io.mooring.damage.Damage;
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
 * The data directory of one member, locked while this object is open. {@link DataFile} lists its
 * entries.
 *
 * <p>A first start writes FORMAT last. Where it exists, log and engine must exist, too: a member
 * that has lost one of them is refused, and never taken for a new one.
 *
 * <p>A directory that is absent is created with mode 0700. An existing one keeps its mode and the
 * files of others ({@code /srv}, a volume shared by a group), but everything that the member
 * creates inside is private.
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
  private final boolean fresh;
  private final boolean readOnly;
  private final Path log;
  private volatile FormatFile format;
  private volatile boolean closed;

  private DataDirectory(
      Path root, DirectoryLock lock, LogDirectory logDirectory, FormatFile wanted, Syncs syncs)
      throws IOException {
    this.root = root;
    this.lock = lock;
    this.logDirectory = logDirectory;
    this.syncs = syncs;
    this.engines = new EngineGenerations(root, syncs);
    FormatFile stored = MemberFolder.format(root);
    this.fresh = stored == null;
    this.readOnly = false;
    if (stored == null) {
      this.format = wanted;
      this.log = createMember();
    } else {
      stored.checkReadableBy(wanted, root);
      checkEngine();
      this.format = stored;
      this.log = logDirectory.open(stored.identity());
    }
  }

  private DataDirectory(
      Path root, @Nullable DirectoryLock shared, LogDirectory logDirectory, FormatFile wanted)
      throws IOException {
    this.root = root;
    this.lock = shared;
    this.logDirectory = logDirectory;
    this.syncs = Syncs.ON;
    this.engines = new EngineGenerations(root, syncs);
    this.fresh = false;
    this.readOnly = true;
    FormatFile stored = MemberFolder.format(root);
    if (stored == null) {
      throw refuse(root, "contains no member data");
    }
    stored.checkReadableBy(wanted, root);
    checkEngine();
    this.format = stored;
    this.log = logDirectory.openReadOnly(stored.identity());
  }

  /**
   * Opens the directory of a member that has started before, without changing it, and keeps members
   * out. Of the methods that write, the caller may use only {@link #clearMark}.
   *
   * @param walDir where to look for the log if {@code member/log} leads to none
   * @throws StartException names the path and the remedy
   */
  public static DataDirectory openReadOnly(Path path, FormatFile wanted, @Nullable Path walDir) {
    Path root = path.toAbsolutePath().normalize();
    try {
      DirectoryLock shared =
          DirectoryLock.share(root, DataFile.LOCK.path(), rule -> refuse(root, rule));
      LogDirectory log = new LogDirectory(root, walDir);
      try {
        return new DataDirectory(root, shared, log, wanted);
      } catch (IOException | RuntimeException e) {
        try (shared;
            log) {
          throw e;
        }
      }
    } catch (IOException e) {
      throw refuse(root, e);
    }
  }

  /**
   * Locks and opens a directory, and creates it if it is absent.
   *
   * @param wanted the format that a first start writes; for a later one, its engine must be the
   *     stored one
   * @throws StartException names the path and the remedy
   */
  public static DataDirectory open(Path path, FormatFile wanted) {
    return open(path, wanted, null);
  }

  /**
   * Locks and opens a directory, and creates it if it is absent.
   *
   * @param wanted the format that a first start writes; for a later one, its engine must be the
   *     stored one
   * @param walDir the place of the log, see {@link LogDirectory}. Null to leave it where it is,
   *     which for a first start is inside the directory
   * @throws StartException names the path and the remedy
   */
  public static DataDirectory open(Path path, FormatFile wanted, @Nullable Path walDir) {
    return open(path, wanted, walDir, Syncs.ON);
  }

  /**
   * Opens a directory whose changes may be left unsynced, see {@link #open(Path, FormatFile,
   * Path)}.
   */
  public static DataDirectory open(
      Path path, FormatFile wanted, @Nullable Path walDir, Syncs syncs) {
    Path root = path.toAbsolutePath().normalize();
    try {
      createOrCheck(root);
      DirectoryLock lock = DirectoryLock.take(root);
      LogDirectory log = new LogDirectory(root, walDir);
      try {
        return new DataDirectory(root, lock, log, wanted, syncs);
      } catch (IOException | RuntimeException e) {
        try (lock;
            log) {
          throw e;
        }
      }
    } catch (IOException e) {
      throw refuse(root, e);
    }
  }

  /** The directory itself, absolute. */
  public Path root() {
    return root;
  }

  /** Whether this is the first start. */
  public boolean fresh() {
    return fresh;
  }

  /** The stored format, or the one that this first start is going to write. */
  public FormatFile format() {
    return format;
  }

  /** Segments of the log. */
  public Path log() {
    return log;
  }

  /** The file in which automatic compaction keeps its samples of the revision. */
  public Path revisionSamples() {
    return DataFile.REVISIONS.in(root);
  }

  /** The file in which DNS keeps the owners of its labels. */
  public Path dnsLabels() {
    return DataFile.DNS_LABELS.in(root);
  }

  /**
   * Reads the ids of directories. A directory without an id, a new one or one of an older release,
   * gets one now. If that cannot be stored, as on a full disk, the member runs without.
   */
  public DirectoryFile directories() throws IOException {
    DirectoryFile stored = DirectoryFile.read(root);
    if (stored != null && fresh && stored.ids().getServedCount() > 0) {
      stored = null; // it has outlived the data that it stood for
    }
    if (stored != null && stored.ids().getOwn() != 0) {
      return stored;
    }
    DirectoryFile known =
        stored == null ? new DirectoryFile(DirectoryIds.getDefaultInstance(), false) : stored;
    long own = DirectoryFile.random().ids().getOwn();
    DirectoryFile created = known.withIds(known.ids().toBuilder().setOwn(own).build());
    try {
      store(created);
      return created;
    } catch (IOException e) {
      LOG.warn(
          "data-dir: {}: failed to save the directory ID; will retry at the next startup: {}",
          root,
          reason(e));
      return known;
    }
  }

  /** Returns the name and the peer URLs of the previous start; null if it has recorded none. */
  public @Nullable Location previousLocation() throws IOException {
    DirectoryFile stored = DirectoryFile.read(root);
    return stored == null ? null : stored.location();
  }

  /** Replaces the ids of directories. One thread at a time; blocks. */
  public void store(DirectoryFile directories) throws IOException {
    directories.write(root, syncs);
  }

  /** Replaces a file of this directory atomically. Any thread; blocks. */
  public void replace(Path file, byte[] content) throws IOException {
    syncs.replace(file, content);
  }

  /** The engine directories; {@code settle} must run before the live engine is opened. */
  public EngineGenerations engines() {
    return engines;
  }

  /**
   * Makes the next engine generation, which is complete and durable, the live one, and records its
   * other engine. The rename of member/FORMAT decides; {@link #seal} updates the copy.
   */
  public void switchEngine(ConfiguredEngine engine) throws IOException {
    FormatFile converted = engine.format(format.identity()).withMark(format.mark());
    engines.announceConversion(converted.engine());
    converted.write(DataFile.FORMAT.in(root), syncs);
    format = converted;
    engines.adopt();
  }

  /**
   * Ends a start whose log and engine fit the format. After a first start they must exist from now
   * on.
   */
  public void seal() {
    try {
      logDirectory.recordOwner(syncs);
      if (fresh) {
        engines.syncLive();
        format.write(DataFile.FORMAT.in(root), syncs);
      }
      completeFormatFiles();
      Files.deleteIfExists(DataFile.FIRST_START.in(root));
    } catch (IOException e) {
      throw refuse(root, e);
    }
  }

  /**
   * Begins a recovery: makes this directory the owner of its log, as {@link #seal} does.
   *
   * @throws StartException if the log may be that of another directory
   */
  public void beginRecovery() throws IOException {
    logDirectory.checkRecoverable();
    logDirectory.recordOwner(syncs);
  }

  /**
   * Marks the member as damaged, durably, unless it has a mark that is at least as grave. One
   * thread at a time; blocks.
   *
   * @return false if there is no member to mark: the directory is closed, or its first start has
   *     not completed
   */
  public boolean mark(Damage damage, long nowUnixMs) throws IOException {
    Path file = DataFile.FORMAT.in(root);
    if (closed || (fresh && !Files.exists(file))) {
      return false;
    }
    DamageMark before = format.mark();
    if (before != null && !damage.isGraverThan(before.damage())) {
      return true;
    }
    FormatFile marked =
        format.withMark(new DamageMark(damage, before == null ? nowUnixMs : before.foundUnixMs()));
    try {
      marked.write(file, syncs);
    } catch (IOException noSpace) {
      syncs.overwrite(file, marked.bytes()); // a torn FORMAT keeps the member from voting, too
    }
    format = marked;
    completeFormatFiles();
    return true;
  }

  /** Removes the mark of damage, if there is one. Blocks. */
  public void clearMark() throws IOException {
    if (format.mark() != null) {
      FormatFile sound = format.withMark(null);
      sound.write(DataFile.FORMAT.in(root), syncs);
      format = sound;
      completeFormatFiles();
    }
  }

  /** Where a dispute about the store is kept. */
  public DisputeFile dispute() {
    return new DisputeFile(root, syncs);
  }

  /** What repairs have left in this directory. */
  public RepairRecords repairs() {
    return new RepairRecords(this, syncs);
  }

  /** Replaces one of the files that name a cluster. One thread at a time; blocks. */
  public void record(KnownClusterFile file, List<String> peerUrls) throws IOException {
    KnownCluster.Builder cluster =
        KnownCluster.newBuilder().setClusterId(format.identity().clusterId());
    file.write(root, cluster.addAllPeerUrls(peerUrls).build(), syncs);
  }

  /** One of the two files is enough for this start, which must also succeed on a full disk. */
  private void completeFormatFiles() {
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

  /** Logs a warning, as etcd does, when other users may enter the directory. */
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
      throw refuse(root, e);
    }
  }

  @Override
  public void close() {
    closed = true;
    try (lock) {
      logDirectory.close();
    } catch (IOException e) {
      throw refuse(root, e);
    }
    if (!readOnly) {
      Ownership.restoreAfterRun(root, log);
    }
  }

  /** Creates the directory if it is absent; refuses a wrong one before anything is written. */
  static void createOrCheck(Path root) throws IOException {
    if (Files.exists(root) && !Files.isDirectory(root)) {
      throw new NotDirectoryException(root.toString());
    }
    if (!Files.exists(root)) {
      Files.createDirectories(root, FileModes.privateDirectory());
    } else if (!Files.exists(DataFile.FORMAT_COPY.in(root))) {
      checkNothingPlanted(root);
    }
  }

  /**
   * In a directory that others can write to, another user could redirect or read the data of a new
   * member through an entry with one of our names. Root and the directory's owner could anyway.
   */
  private static void checkNothingPlanted(Path root) throws IOException {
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
          throw refuse(
              root,
              "is writable by other users, and %s in it is owned by user %s; chown or remove it"
                  .formatted(name, owner));
        }
      }
    }
  }

  private void checkEngine() throws IOException {
    if (!Files.exists(DataFile.CURRENT.in(root))) {
      throw incomplete(root, "member/CURRENT");
    }
  }

  static void checkNoRestore(Path root) {
    if (Files.exists(DataFile.MEMBER.in(DataFile.RESTORING.in(root)))) {
      throw refuse(
          root,
          "a restore did not complete; run it again, or remove "
              + DataFile.RESTORING.path()
              + " to start with an empty directory");
    }
  }

  /** Begins a first start, or repeats one that was killed. Returns the directory of the log. */
  private Path createMember() throws IOException {
    checkNoRestore(root);
    logDirectory.checkCreatable();
    FormatFile former = FormatFile.readIfValid(root, DataFile.FORMAT_COPY.path());
    if (former != null) {
      LOG.warn(
          "data-dir: {}: the data of member {} has been removed; starting as a new member",
          root,
          Long.toHexString(former.identity().memberId()));
      // It must be gone before the new folder has data, which it would seem to describe.
      Files.delete(DataFile.FORMAT_COPY.in(root));
      syncs.directory(root);
    }
    Path member = DataFile.MEMBER.in(root);
    if (!Files.isDirectory(member)) {
      Files.createDirectory(member, FileModes.privateDirectory());
    }
    syncs.replace(DataFile.FIRST_START.in(root), new byte[0]);
    Path created = logDirectory.create();
    engines.create();
    syncs.directory(member);
    syncs.directory(root);
    if (syncs == Syncs.ON) {
      syncParents(root);
    }
    return created;
  }

  /**
   * Syncs the ancestors of a directory. This start or a command just before it may have created
   * them, and a power failure would then remove the directory with all its data. Skips those on
   * another file system, and those that this user cannot read or write.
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

  /** Returns a text also for exceptions that have none, since their class is the reason. */
  private static String reason(FileSystemException fault) {
    @Nullable String why = fault.getReason();
    if (why != null) {
      return why;
    }
    return fault instanceof NoSuchFileException
        ? "no such file or directory"
        : fault.getClass().getSimpleName();
  }

  public static StartException refuse(Path root, String rule) {
    return new StartException("data-dir: " + root + ": " + rule);
  }

  public static StartException refuse(Path root, IOException cause) {
    return refuse(root, reason(cause));
  }

  /** Returns the refusal of a member that has lost a part. */
  static StartException incomplete(Path root, String missing) {
    return refuse(
        root,
        missing
            + " is missing, but this member has been in use; restore it, or replace the member");
  }
}
