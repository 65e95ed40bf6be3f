package io.mooring.storage.lmdb;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.NativeLoadFailure;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Meta;

/**
 * Loads LMDB's native code. The Java binding would unpack it into the temporary directory and leave
 * it there when the process is killed. This class deletes the file right after loading it: a mapped
 * file needs no name. A directory that was set with the binding's system property is not changed.
 */
final class NativeLibrary {

  private static final String DIRECTORY = "lmdbjava.extract.dir";

  private static boolean loaded;

  /** Only the first attempt throws the cause: the JVM does not initialize a class twice. */
  private static @Nullable Throwable failure;

  private NativeLibrary() {}

  /**
   * Loads the library unless this process has loaded it before.
   *
   * @throws EngineException when it cannot be loaded
   */
  @SuppressWarnings("StaticAssignmentOfThrowable") // the JVM reports the cause only once
  static synchronized void load() {
    if (!loaded && failure == null) {
      try {
        if (System.getProperty(DIRECTORY) != null) {
          Meta.version();
        } else {
          loadFromPrivateDirectory();
        }
        loaded = true;
      } catch (LinkageError | RuntimeException e) {
        failure = e;
      }
    }
    if (failure != null) {
      throw NativeLoadFailure.of("lmdb", failure);
    }
  }

  private static void loadFromPrivateDirectory() {
    Path directory = null;
    try {
      directory = Files.createTempDirectory("mooring-lmdb-");
      System.setProperty(DIRECTORY, directory.toString());
    } catch (IOException e) {
      // The binding will meet the same fault and report it.
    }
    try {
      Meta.version();
    } finally {
      if (directory != null) {
        System.clearProperty(DIRECTORY);
        delete(directory);
      }
    }
  }

  private static void delete(Path directory) {
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
      for (Path file : files) {
        Files.delete(file);
      }
      Files.delete(directory);
    } catch (IOException e) {
      // A leftover file does no harm.
    }
  }
}
