package io.mooring.cli.process;

import io.mooring.api.os.TemporaryDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The directory into which LMDB, its Java binding and Netty extract their native libraries. By
 * default they use random names in the temporary directory, where every killed process would leave
 * 360 KB behind. A loaded library no longer needs its file, so this directory is deleted as soon as
 * startup finishes.
 *
 * <p>Hardened hosts mount the temporary directory noexec, and containers often make it read-only.
 * The libraries are then extracted to a hidden directory alongside the data.
 */
public final class NativeLibraries implements AutoCloseable {

  private static final String PREFIX = "mooring-native-";

  /** The system properties that select the directory. Values set by the user are kept. */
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
   * Creates the directory. Must be called before any class from these libraries is loaded.
   *
   * @param dataDir the data directory, which need not exist yet
   */
  public static NativeLibraries createExtractDirectory(Path dataDir) {
    TemporaryDirectory directory = createExecutableDirectory(dataDir);
    NativeLibraries libraries = new NativeLibraries(directory);
    // Without a directory, the member uses JDK sockets, and a native engine reports an error.
    if (directory != null) {
      for (String property : PROPERTIES) {
        if (System.getProperty(property) == null) {
          System.setProperty(property, directory.path().toString());
        }
      }
      // A signal may arrive before startup has finished, or during a long-running command.
      Runtime.getRuntime().addShutdownHook(new Thread(libraries::close, "native-libraries"));
    }
    return libraries;
  }

  private static @Nullable TemporaryDirectory createExecutableDirectory(Path dataDir) {
    TemporaryDirectory temporary =
        tryCreateIn(Path.of(System.getProperty("java.io.tmpdir")), PREFIX);
    if (temporary != null) {
      return temporary;
    }
    for (Path parent : fallbacks(dataDir)) {
      TemporaryDirectory hidden = tryCreateIn(parent, "." + PREFIX);
      if (hidden != null) {
        return hidden;
      }
    }
    return null;
  }

  private static List<Path> fallbacks(Path dataDir) {
    List<Path> parents = new ArrayList<>();
    Path existing = dataDir.toAbsolutePath();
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

  /**
   * Creates a directory from which libraries can be loaded. Returns null if that is impossible
   * under this parent.
   */
  private static @Nullable TemporaryDirectory tryCreateIn(Path parent, String prefix) {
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

  /** Deletes the directory. Idempotent. */
  @Override
  public void close() {
    try {
      if (directory != null) {
        directory.close();
      }
    } catch (IOException e) {
      // The next startup deletes the directory.
    }
  }
}
