package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.raft.core.EntryId;
import io.mooring.snapshot.EngineDirectories;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's engine directories. A Raft snapshot, or a conversion to another engine, is loaded into
 * a new directory, which replaces the live one when it is complete. Two small files make this
 * crash-safe:
 *
 * <pre>
 *   CURRENT   "engine-1"                  the live generation
 *   INSTALL   "engine-2 index=7 term=3"   a complete, durable snapshot; committed once the
 *                                         Raft log starts after that entry
 *             "engine-2 engine=rocksdb"   a complete, durable conversion or copy; committed
 *                                         once FORMAT names that engine
 *
 *   state on disk                         startup continues with
 *   engine-2 is partly loaded             engine-1, and removes engine-2
 *   INSTALL names engine-2                engine-1, and removes INSTALL and engine-2
 *   INSTALL is committed                  engine-2: writes CURRENT, and removes the others
 *   CURRENT names engine-2                engine-2
 * </pre>
 *
 * <p>A third file, INHERITED, contains the last snapshot's index until a state hash comparison
 * confirms it. Until then, this member's hash merely repeats the sender's.
 */
public final class EngineGenerations implements EngineDirectories {

  private static final Logger LOG = LoggerFactory.getLogger(EngineGenerations.class);

  private static final Pattern NAME = Pattern.compile("engine-([0-9]{1,18})");
  private static final Pattern INSTALL_LINE =
      Pattern.compile("(engine-[0-9]{1,18}) (index=[0-9]{1,19} term=[0-9]{1,19}|engine=\\S+)\\s*");

  private final Path root;
  private final Path member;
  private final Syncs syncs;
  private final DirectorySync sync;

  /** The index in INHERITED, or 0 if the file doesn't exist. */
  private volatile long inheritedIndex;

  /** Looked up once, because a lookup reads the mount table and a load asks after every chunk. */
  private volatile @Nullable FileStore disk;

  /** Makes file creations and renames in a directory durable. */
  interface DirectorySync {
    void run(Path directory) throws IOException;
  }

  /**
   * A complete generation that INSTALL names.
   *
   * @param condition the condition that commits it, as written in INSTALL
   */
  private record PendingInstall(String name, String condition) {}

  public EngineGenerations(Path root) {
    this(root, Syncs.ON);
  }

  EngineGenerations(Path root, Syncs syncs) {
    this(root, syncs, syncs::syncDirectory);
  }

  /** For tests that observe the syncs. */
  public EngineGenerations(Path root, DirectorySync sync) {
    this(root, Syncs.ON, sync);
  }

  private EngineGenerations(Path root, Syncs syncs, DirectorySync sync) {
    this.syncs = syncs;
    this.root = root;
    this.member = DataFile.MEMBER.in(root);
    this.sync = sync;
  }

  /** Creates the first engine directory. */
  public void create() throws IOException {
    Files.createDirectories(member.resolve("engine-1"), FileModes.privateDirectory());
    write(DataFile.CURRENT, "engine-1\n");
  }

  /**
   * Syncs the live engine's directory entries. An engine syncs its files' contents, but LMDB never
   * syncs the directory in which it created them.
   */
  void syncLive() throws IOException {
    sync.run(live());
  }

  /** Returns the total size of the live engine's files. Call before opening the engine. */
  public long liveBytes() throws IOException {
    try {
      return FileOps.list(live()).stream().mapToLong(file -> file.toFile().length()).sum();
    } catch (NoSuchFileException missing) {
      return 0; // opening the engine will report it
    }
  }

  /** Returns the name of the live generation. */
  public String current() throws IOException {
    String name = Files.readString(DataFile.CURRENT.in(root), StandardCharsets.ISO_8859_1).strip();
    if (!NAME.matcher(name).matches()) {
      throw new DamagedDirectoryException(
          root, "member/CURRENT does not name an engine generation");
    }
    return name;
  }

  /**
   * Completes or rolls back an installation that was interrupted by a crash, and removes all other
   * generations. Called at startup.
   *
   * @param logRestartPoint the entry after which the Raft log starts, if a snapshot has replaced
   *     the log
   */
  public void recover(EntryId logRestartPoint) throws IOException {
    inheritedIndex = readInherited();
    PendingInstall pending = pendingInstall();
    if (pending != null) {
      if (isCommitted(pending, logRestartPoint)) {
        if (!Files.isDirectory(member.resolve(pending.name))) {
          throw new DamagedDirectoryException(
              root,
              "member/"
                  + pending.name
                  + " is missing, but it has already replaced the previous store");
        }
        LOG.info("completing the installation of {} ({})", pending.name, pending.condition);
        switchToNext();
      } else {
        Files.delete(DataFile.INSTALL.in(root));
        sync.run(member);
      }
    }
    remove(DataFile.INCOMING.in(root)); // older releases stored snapshots there
    for (String name : generationNames()) {
      if (!name.equals(current())) {
        LOG.info("removing {}, which is not in use", name);
        remove(member.resolve(name));
      }
    }
  }

  /**
   * Returns the generation that would be live after {@link #recover}, without modifying anything.
   */
  public Path liveAfterRecovery(EntryId logRestartPoint) throws IOException {
    PendingInstall pending = pendingInstall();
    return pending != null && isCommitted(pending, logRestartPoint)
        ? member.resolve(pending.name)
        : live();
  }

  private boolean isCommitted(PendingInstall pending, EntryId logRestartPoint) {
    FormatFile format = FormatFile.readIfValid(root, DataFile.FORMAT.path());
    return pending.condition.equals(snapshotCondition(logRestartPoint))
        || (format != null && pending.condition.equals(conversionCondition(format.engine())));
  }

  private static String snapshotCondition(EntryId last) {
    return "index=" + last.index() + " term=" + last.term();
  }

  private static String conversionCondition(String engine) {
    return "engine=" + engine;
  }

  @Override
  public long freeBytes() throws IOException {
    FileStore known = disk;
    if (known == null) {
      known = Files.getFileStore(member);
      disk = known;
    }
    return known.getUsableSpace();
  }

  @Override
  public Path live() throws IOException {
    return member.resolve(current());
  }

  @Override
  public Path prepareNext() throws IOException {
    long newest =
        generationNames().stream().mapToLong(EngineGenerations::generationNumber).max().orElse(0);
    // Also consider CURRENT, because a corrupt store's directory may be missing.
    Path next =
        member.resolve(
            DataFile.ENGINE.fileName() + (Math.max(newest, generationNumber(current())) + 1));
    Files.createDirectory(next, FileModes.privateDirectory());
    sync.run(member);
    return next;
  }

  @Override
  public void markComplete(EntryId last) throws IOException {
    inheritedIndex = last.index();
    write(DataFile.INHERITED, last.index() + "\n");
    writeInstallFile(snapshotCondition(last));
  }

  /** Whether the store came from another member and has not yet been confirmed. Never blocks. */
  public boolean isInherited() {
    return inheritedIndex != 0;
  }

  /** Records that a state hash comparison confirmed an index. Called on the transfer thread. */
  public void confirm(long index) throws IOException {
    if (isInherited() && index >= inheritedIndex) {
      inheritedIndex = 0;
      Files.deleteIfExists(DataFile.INHERITED.in(root));
    }
  }

  /**
   * Reads the index in INHERITED. If the index is unreadable, the store still counts as inherited
   * until the next comparison.
   */
  private long readInherited() throws IOException {
    Path file = DataFile.INHERITED.in(root);
    if (!Files.exists(file)) {
      return 0;
    }
    String text = Files.readString(file, StandardCharsets.ISO_8859_1).strip();
    return text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 1;
  }

  /** Durably records that the next generation is a complete conversion to the given engine. */
  void markConversionComplete(String engine) throws IOException {
    writeInstallFile(conversionCondition(engine));
  }

  /** A copy is a conversion to the engine that FORMAT already names. */
  @Override
  public void markCopyComplete() throws IOException {
    FormatFile format = FormatFile.readIfValid(root, DataFile.FORMAT.path());
    if (format == null) {
      throw new IOException(DataFile.FORMAT.in(root) + " is missing or corrupted");
    }
    markConversionComplete(format.engine());
  }

  private void writeInstallFile(String condition) throws IOException {
    String live = current();
    String next =
        generationNames().stream()
            .max(Comparator.comparingLong(EngineGenerations::generationNumber))
            .filter(name -> generationNumber(name) > generationNumber(live))
            .orElseThrow(() -> new IOException("no engine was prepared beside " + live));
    sync.run(member.resolve(next)); // see syncLive
    write(DataFile.INSTALL, next + " " + condition + "\n");
  }

  @Override
  public void switchToNext() throws IOException {
    PendingInstall pending = pendingInstall();
    if (pending == null) {
      throw new IOException("no engine was announced");
    }
    write(DataFile.CURRENT, pending.name + "\n");
    Files.delete(DataFile.INSTALL.in(root));
    sync.run(member);
  }

  @Override
  public void remove(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      FileOps.deleteTree(directory);
    }
  }

  /** Deletes all generations, and the files that name them. */
  void discard() throws IOException {
    Files.deleteIfExists(DataFile.INHERITED.in(root));
    Files.deleteIfExists(DataFile.INSTALL.in(root));
    Files.deleteIfExists(DataFile.CURRENT.in(root));
    for (String name : generationNames()) {
      remove(member.resolve(name));
    }
  }

  private @Nullable PendingInstall pendingInstall() throws IOException {
    Path file = DataFile.INSTALL.in(root);
    if (!Files.exists(file)) {
      return null;
    }
    Matcher line = INSTALL_LINE.matcher(Files.readString(file, StandardCharsets.ISO_8859_1));
    if (!line.matches()) {
      throw new DamagedDirectoryException(root, "member/INSTALL is corrupted");
    }
    return new PendingInstall(line.group(1), line.group(2));
  }

  private List<String> generationNames() throws IOException {
    return FileOps.names(member).stream().filter(name -> NAME.matcher(name).matches()).toList();
  }

  private static long generationNumber(String name) {
    return Long.parseLong(name.substring("engine-".length()));
  }

  private void write(DataFile file, String text) throws IOException {
    syncs.replace(file.in(root), text.getBytes(StandardCharsets.UTF_8));
  }
}
