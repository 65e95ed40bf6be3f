package io.mooring.server;

import io.mooring.base.OwnerOnly;
import io.mooring.base.StartException;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The data directory of one member, locked while this object is open.
 *
 * <pre>
 *   LOCK               held by the process that uses the directory
 *   FORMAT             engine, versions and owner, see {@link FormatFile}; ends the first start
 *   member/log/        segments of the log; with wal-dir a link to that directory
 *   member/CURRENT     names the live engine generation, see {@link EngineGenerations}
 *   member/engine-1/   one generation of one engine
 *   fixtures/          certificates of auto-tls and peer-auto-tls
 * </pre>
 *
 * A first start writes FORMAT last. Where it exists, log and engine must exist, too: a directory
 * that has lost one of them is refused, and never taken for an empty one.
 *
 * <p>A directory that is absent is created with mode 0700. The mode of an existing one is left as
 * it is, since other users may need it ({@code /srv}, a volume shared by a group), but everything
 * that the member creates inside is private. A first start refuses a directory with foreign files,
 * because the user has most likely meant another one.
 */
final class DataDirectory implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(DataDirectory.class);

  private static final Set<String> OWN_ENTRIES =
      Set.of("LOCK", FormatFile.FILE, FormatFile.FILE + ".tmp", "member", "fixtures");

  /** Foreign files that an error message lists. */
  private static final int LISTED_FILES = 3;

  private final Path root;
  private final FileChannel lockChannel;
  private final FormatFile format;
  private final EngineGenerations engines;
  private final boolean fresh;
  private final Path log;

  private DataDirectory(
      Path root, FileChannel lockChannel, FormatFile wanted, @Nullable Path walDir)
      throws IOException {
    this.root = root;
    this.lockChannel = lockChannel;
    this.engines = new EngineGenerations(root);
    FormatFile stored = FormatFile.read(root);
    this.fresh = stored == null;
    if (stored != null) {
      stored.checkReadableBy(wanted, root);
      checkComplete();
      this.format = stored;
    } else {
      checkUnused();
      this.format = wanted;
    }
    prepare(walDir);
    // Creating directories fails where a link stands, so the log is used by its real path.
    this.log = Files.isSymbolicLink(logEntry()) ? logEntry().toRealPath() : logEntry();
  }

  /**
   * Locks and opens a directory, and creates it if it is absent.
   *
   * @param wanted the format that a first start writes; later starts must use the same engine
   * @throws StartException names the path and the remedy
   */
  static DataDirectory open(Path path, FormatFile wanted) {
    return open(path, wanted, null);
  }

  /**
   * Locks and opens a directory, and creates it if it is absent.
   *
   * @param wanted the format that a first start writes; later starts must use the same engine
   * @param walDir where a first start puts the log. Later starts find it there with or without this
   *     setting, but refuse another place. Null for a log inside the directory
   * @throws StartException names the path and the remedy
   */
  static DataDirectory open(Path path, FormatFile wanted, @Nullable Path walDir) {
    Path root = path.toAbsolutePath().normalize();
    try {
      createOrCheck(root);
      FileChannel lock = lock(root);
      try {
        return new DataDirectory(root, lock, wanted, walDir);
      } catch (IOException | RuntimeException e) {
        lock.close();
        throw e;
      }
    } catch (IOException e) {
      throw refuse(root, reason(e));
    }
  }

  /**
   * Removes a directory that is not complete, and that no process has open. Has no effect if it
   * does not exist.
   */
  static void remove(Path root) throws IOException {
    if (Files.isSymbolicLink(root)) {
      throw refuse(root, "is a link; remove it");
    }
    if (Files.exists(root)) {
      FileChannel held = lock(root);
      try {
        new EngineGenerations(root).remove(root);
      } finally {
        held.close();
      }
    }
  }

  /** Returns the owner of a directory, without opening it; null before the first start. */
  static @Nullable Identity identity(Path path) {
    Path root = path.toAbsolutePath().normalize();
    try {
      FormatFile stored = FormatFile.read(root);
      return stored == null ? null : stored.identity();
    } catch (IOException e) {
      throw refuse(root, reason(e));
    }
  }

  /** The directory itself, absolute. */
  Path root() {
    return root;
  }

  /** Whether this is the first start. */
  boolean fresh() {
    return fresh;
  }

  /** The stored format, or the one that this first start is going to write. */
  FormatFile format() {
    return format;
  }

  /** Segments of the log. */
  Path log() {
    return log;
  }

  private Path logEntry() {
    return root.resolve("member/log");
  }

  /** The engine directories; {@code settle} must run before the live engine is opened. */
  EngineGenerations engines() {
    return engines;
  }

  /** Ends a first start: from now on log and engine must exist. Has no effect later. */
  void seal() {
    if (fresh) {
      try {
        engines.syncLive();
        format.write(root);
        Files.deleteIfExists(firstStartFile());
      } catch (IOException e) {
        throw refuse(root, reason(e));
      }
    }
  }

  /** Logs a warning, as etcd does, when other users may enter the directory. */
  void warnIfShared() {
    try {
      Set<PosixFilePermission> present = Files.getPosixFilePermissions(root);
      if (!OwnerOnly.DIRECTORY.value().containsAll(present)) {
        LOG.warn(
            "data-dir: {}: its mode {} lets other users in; the files of this member are private,"
                + " but a directory of mode 0700 is safer",
            root,
            PosixFilePermissions.toString(present));
      }
    } catch (IOException e) {
      throw refuse(root, reason(e));
    }
  }

  @Override
  public void close() {
    try {
      lockChannel.close();
    } catch (IOException e) {
      throw refuse(root, reason(e));
    }
  }

  /** Creates the directory if it is absent; refuses a wrong one before anything is written. */
  private static void createOrCheck(Path root) throws IOException {
    if (Files.exists(root) && !Files.isDirectory(root)) {
      throw new NotDirectoryException(root.toString());
    }
    if (!Files.exists(root)) {
      Files.createDirectories(root, OwnerOnly.DIRECTORY);
    } else if (!Files.exists(root.resolve(FormatFile.FILE))) {
      checkOnlyOurs(root);
    }
  }

  /**
   * Refuses foreign files. In a directory that others can write to, another user may even have
   * created a file with one of our names. Hidden files and {@code lost+found} belong to a volume
   * and are ignored.
   */
  private static void checkOnlyOurs(Path root) throws IOException {
    List<String> foreign = new ArrayList<>();
    try (DirectoryStream<Path> entries = Files.newDirectoryStream(root)) {
      for (Path entry : entries) {
        String name = entry.getFileName().toString();
        if (!OWN_ENTRIES.contains(name) && !name.startsWith(".") && !name.equals("lost+found")) {
          foreign.add(name);
        } else if (OWN_ENTRIES.contains(name) && !isOwn(entry)) {
          throw refuse(root, name + " in it belongs to another user or is a link");
        }
      }
    }
    if (!foreign.isEmpty()) {
      Collections.sort(foreign);
      throw refuse(
          root,
          "holds files of something else (%s%s); use a directory of its own, such as %s"
              .formatted(
                  String.join(", ", foreign.subList(0, Math.min(LISTED_FILES, foreign.size()))),
                  foreign.size() > LISTED_FILES ? ", ..." : "",
                  root.resolve("mooring")));
    }
  }

  private static boolean isOwn(Path entry) throws IOException {
    return !Files.isSymbolicLink(entry)
        && Files.getAttribute(entry, "unix:uid", LinkOption.NOFOLLOW_LINKS)
            .equals(Files.getAttribute(Path.of("/proc/self"), "unix:uid"));
  }

  private static FileChannel lock(Path root) throws IOException {
    FileChannel channel =
        FileChannel.open(
            root.resolve("LOCK"),
            Set.of(StandardOpenOption.CREATE, StandardOpenOption.WRITE),
            OwnerOnly.FILE);
    try {
      FileLock lock = channel.tryLock();
      if (lock != null) {
        return channel;
      }
    } catch (OverlappingFileLockException e) {
      // Another node in this process has the lock; the message below is the same.
    }
    channel.close();
    throw refuse(root, "in use by another process, which holds its LOCK");
  }

  private void checkComplete() throws IOException {
    for (String part : List.of("member/log", "member/CURRENT")) {
      if (!Files.exists(root.resolve(part))) {
        throw damaged(part);
      }
    }
    String generation = engines.current();
    if (!Files.isDirectory(root.resolve("member").resolve(generation))) {
      throw damaged("member/" + generation);
    }
    try (Stream<Path> segments = Files.list(logEntry())) {
      if (segments.noneMatch(file -> file.getFileName().toString().endsWith(".seg"))) {
        throw damaged("every segment of member/log");
      }
    }
  }

  private StartException damaged(String missing) {
    return refuse(
        root, missing + " is missing, though this member was in use; restore it or start anew");
  }

  /** Accepts the remains of a first start that was killed, and refuses all other data. */
  private void checkUnused() throws IOException {
    if (Files.isDirectory(root.resolve("member/wal"))
        || Files.isDirectory(root.resolve("member/snap"))) {
      throw refuse(
          root,
          "holds the data of etcd itself, which Mooring cannot read; take it over with \"mooring"
              + " snapshot restore --skip-hash-check member/snap/db\" after a clean stop");
    }
    if (Files.isDirectory(logEntry()) && !isEmpty(logEntry()) && !Files.exists(firstStartFile())) {
      throw refuse(root, "FORMAT is missing, though there is a log; restore it or start anew");
    }
  }

  private void prepare(@Nullable Path walDir) throws IOException {
    Path member = root.resolve("member");
    if (fresh) {
      createPrivateDirectory(member);
      // Distinguishes a first start that was killed from a directory that has lost its FORMAT.
      write(firstStartFile(), "");
      if (walDir == null) {
        createPrivateDirectory(logEntry());
      } else {
        linkLog(walDir.toAbsolutePath().normalize());
      }
      engines.create();
      FormatFile.syncDirectory(member);
      FormatFile.syncDirectory(root);
      syncParents(root);
    } else {
      checkPlaceOfLog(walDir);
      Files.deleteIfExists(firstStartFile());
    }
  }

  /**
   * Syncs the ancestors of a directory. This start or a command just before it may have created
   * them, and a power failure would then remove the directory with all its data. Skips those on
   * another file system, and those that this user cannot read or write.
   */
  private static void syncParents(Path directory) throws IOException {
    Path real = directory.toRealPath();
    Object device = Files.getAttribute(real, "unix:dev");
    for (Path parent = real.getParent(); parent != null; parent = parent.getParent()) {
      try {
        if (Files.isWritable(parent) && Files.getAttribute(parent, "unix:dev").equals(device)) {
          FormatFile.syncDirectory(parent);
        }
      } catch (AccessDeniedException unreadable) {
        LOG.debug("{} is not synced, since this user cannot read it", parent);
      }
    }
  }

  /** Puts the log of a first start into another directory, which must be empty. */
  private void linkLog(Path walDir) throws IOException {
    if (Files.exists(logEntry())) { // a first start that was killed
      checkPlaceOfLog(walDir);
      return;
    }
    if (!Files.exists(walDir)) {
      createPrivateDirectory(walDir);
    }
    try (Stream<Path> files = Files.list(walDir)) {
      if (files.anyMatch(file -> !file.getFileName().toString().equals("lost+found"))) {
        throw new StartException("wal-dir: " + walDir + ": must be empty at the first start");
      }
    }
    syncParents(walDir);
    Files.createSymbolicLink(logEntry(), walDir);
  }

  private void checkPlaceOfLog(@Nullable Path walDir) throws IOException {
    if (walDir != null && !(Files.exists(walDir) && Files.isSameFile(walDir, logEntry()))) {
      throw new StartException(
          "wal-dir: %s: the log of this member is in %s; to move it, move its files and the link %s"
              .formatted(walDir, logEntry().toRealPath(), logEntry()));
    }
  }

  private Path firstStartFile() {
    return root.resolve("member/FIRST-START");
  }

  private static void createPrivateDirectory(Path path) throws IOException {
    Files.createDirectories(path, OwnerOnly.DIRECTORY);
  }

  private static void write(Path file, String text) throws IOException {
    FormatFile.replace(file, text.getBytes(StandardCharsets.UTF_8));
  }

  private static boolean isEmpty(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.findAny().isEmpty();
    }
  }

  private static String reason(IOException e) {
    if (e instanceof NotDirectoryException) {
      return "is not a directory";
    }
    if (e instanceof AccessDeniedException denied) {
      return "no permission for " + denied.getFile();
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

  static StartException refuse(Path root, String rule) {
    return new StartException("data-dir: " + root + ": " + rule);
  }
}
