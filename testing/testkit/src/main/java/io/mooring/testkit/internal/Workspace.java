package io.mooring.testkit.internal;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The test kit's directory under {@code java.io.tmpdir}, which contains the unpacked server, its
 * native libraries, and one subdirectory per cluster. It is deleted when the JVM exits. A killed
 * JVM leaves it behind with its {@code LOCK} file unlocked, and the next JVM deletes it.
 */
final class Workspace {

  private static final String SERVER_JAR = "/META-INF/mooring/server.jar";
  private static final String PREFIX = "mooring-testkit-";
  private static final String LOCK = "LOCK";
  private static final int COPY_BUFFER_BYTES = 256 << 10;

  private static @Nullable Workspace instance;

  private final Path directory;
  private final FileChannel lock;

  private Workspace(Path directory, FileChannel lock) {
    this.directory = directory;
    this.lock = lock;
  }

  /** Returns this JVM's workspace. The first call unpacks the server. */
  static synchronized Workspace get() {
    if (instance == null) {
      Path temporary = Path.of(System.getProperty("java.io.tmpdir")).toAbsolutePath();
      try {
        instance = create(temporary);
      } catch (IOException e) {
        throw new IllegalStateException(
            "cannot unpack the server into " + temporary + " (java.io.tmpdir): " + e, e);
      }
    }
    return instance;
  }

  private static Workspace create(Path temporary) throws IOException {
    String ownPrefix = PREFIX + ProcessHandle.current().pid() + "-";
    Path directory = Files.createTempDirectory(Files.createDirectories(temporary), ownPrefix);
    Path unlocked = directory.resolve(LOCK + ".new");
    FileChannel lock =
        FileChannel.open(unlocked, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    Workspace workspace = new Workspace(directory, lock);
    Runtime.getRuntime().addShutdownHook(new Thread(workspace::deleteAtExit, "mooring-testkit"));
    lock.lock();
    // Rename only after locking, so that LOCK never exists unlocked while this JVM is running.
    Files.move(unlocked, directory.resolve(LOCK));
    deleteAbandoned(directory, ownPrefix);
    try (InputStream jar = Workspace.class.getResourceAsStream(SERVER_JAR)) {
      if (jar == null) {
        throw new IOException("the test kit jar is missing " + SERVER_JAR);
      }
      copy(jar, workspace.serverJar());
    }
    return workspace;
  }

  /**
   * Copies in large chunks, because {@link Files#copy} would make thousands of system calls for a
   * file this size.
   */
  private static void copy(InputStream source, Path target) throws IOException {
    byte[] chunk = new byte[COPY_BUFFER_BYTES];
    try (OutputStream out = new FileOutputStream(target.toFile())) {
      for (int length; (length = source.readNBytes(chunk, 0, chunk.length)) > 0; ) {
        out.write(chunk, 0, length);
      }
    }
  }

  Path serverJar() {
    return directory.resolve("server.jar");
  }

  Path newClusterDirectory() {
    try {
      return Files.createTempDirectory(directory, "cluster-");
    } catch (IOException e) {
      throw new IllegalStateException("cannot create a directory for the cluster: " + e, e);
    }
  }

  /** Deletes a directory tree on a best-effort basis. Anything that remains is deleted later. */
  static void delete(Path directory) {
    try (Stream<Path> tree = Files.walk(directory)) {
      List<Path> deepestFirst = tree.sorted(Comparator.reverseOrder()).toList();
      for (Path file : deepestFirst) {
        if (!file.equals(directory) && !file.equals(directory.resolve(LOCK))) {
          Files.deleteIfExists(file);
        }
      }
      // Delete LOCK last, because a later JVM finishes the cleanup only if it exists.
      Files.deleteIfExists(directory.resolve(LOCK));
      Files.delete(directory);
    } catch (IOException | UncheckedIOException e) {
      // A member is still writing there, the OS cannot delete open files, or another JVM is also
      // deleting it.
    }
  }

  private void deleteAtExit() {
    try (lock) {
      delete(directory);
    } catch (IOException e) {
      // The lock is released when the process exits.
    }
  }

  /**
   * Deletes the workspaces left behind by other JVMs. This process's own workspaces are skipped,
   * because closing any channel to a file would release the process's lock on it. A process has
   * several workspaces if a framework loads the test kit more than once.
   */
  private static void deleteAbandoned(Path ownDirectory, String ownPrefix) throws IOException {
    try (DirectoryStream<Path> all =
        Files.newDirectoryStream(ownDirectory.resolveSibling("."), PREFIX + "*")) {
      for (Path other : all) {
        if (!other.getFileName().toString().startsWith(ownPrefix)
            && isAbandoned(other, ownDirectory)) {
          delete(other);
        }
      }
    }
  }

  private static boolean isAbandoned(Path other, Path ownDirectory) {
    try {
      if (!Files.isDirectory(other, LinkOption.NOFOLLOW_LINKS)
          || !Files.getOwner(other).equals(Files.getOwner(ownDirectory))) {
        return false;
      }
      try (FileChannel channel = FileChannel.open(other.resolve(LOCK), StandardOpenOption.WRITE);
          FileLock free = channel.tryLock()) {
        return free != null;
      }
    } catch (IOException e) {
      return false; // being created or deleted
    }
  }
}
