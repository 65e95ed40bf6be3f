package io.mooring.cli.process;

import io.mooring.api.os.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The directory into which LMDB, its Java binding and Netty unpack their native libraries. Without
 * it they would use random names in the temporary directory, and every process that is killed would
 * leave 360 KB there. A loaded library does not need its file, so the directory is deleted as soon
 * as the start has ended.
 *
 * <p>Hardened hosts mount the temporary directory noexec, and containers often have it read-only.
 * The libraries then go beside the data, under a hidden name.
 */
public final class NativeLibraries implements AutoCloseable {

  private static final String PREFIX = "mooring-native-";

  /** The system properties that name the directory. A value set by the user is kept. */
  private static final List<String> PROPERTIES =
      List.of(
          "lmdbjava.extract.dir",
          "jffi.extract.dir",
          "io.netty.native.workdir",
          "mooring.native.dir");

  private final @Nullable TemporaryDirectory directory;

  private NativeLibraries(@Nullable TemporaryDirectory directory) {
    this.directory = directory;
  }

  /**
   * Creates the directory. To be called before any class of these libraries is loaded.
   *
   * @param data where the program keeps its files; it need not exist yet
   */
  public static NativeLibraries unpackPrivately(Path data) {
    TemporaryDirectory directory = executableDirectory(data);
    NativeLibraries libraries = new NativeLibraries(directory);
    // Without one the member runs on the JDK's sockets, and an engine that needs one says so.
    if (directory != null) {
      for (String property : PROPERTIES) {
        if (System.getProperty(property) == null) {
          System.setProperty(property, directory.path().toString());
        }
      }
      // A signal may end the program before its start has ended, or in a command that goes on.
      Runtime.getRuntime().addShutdownHook(new Thread(libraries::close, "native-libraries"));
    }
    return libraries;
  }

  private static @Nullable TemporaryDirectory executableDirectory(Path data) {
    TemporaryDirectory temporary = tryIn(Path.of(System.getProperty("java.io.tmpdir")), PREFIX);
    if (temporary != null) {
      return temporary;
    }
    for (Path parent : fallbacks(data)) {
      TemporaryDirectory hidden = tryIn(parent, "." + PREFIX);
      if (hidden != null) {
        return hidden;
      }
    }
    return null;
  }

  private static List<Path> fallbacks(Path data) {
    List<Path> parents = new ArrayList<>();
    Path existing = data.toAbsolutePath();
    while (existing != null && !Files.isDirectory(existing)) {
      existing = existing.getParent();
    }
    if (existing != null) {
      parents.add(existing);
    }
    parents.add(Path.of("/var/tmp"));
    parents.add(Path.of("/dev/shm"));
    parents.add(Path.of(System.getProperty("user.home")));
    return parents;
  }

  /** Returns a new directory from which code can be loaded; null if the parent allows none. */
  private static @Nullable TemporaryDirectory tryIn(Path parent, String prefix) {
    try {
      TemporaryDirectory directory = TemporaryDirectory.create(parent, prefix);
      if (directory.allowsExecution()) {
        return directory;
      }
      directory.close();
      return null;
    } catch (IOException e) {
      return null;
    }
  }

  /** Deletes the directory. A second call has no effect. */
  @Override
  public void close() {
    try {
      if (directory != null) {
        directory.close();
      }
    } catch (IOException e) {
      // The next start deletes the directory.
    }
  }
}
