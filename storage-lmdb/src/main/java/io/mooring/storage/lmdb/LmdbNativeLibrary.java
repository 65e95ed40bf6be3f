package io.mooring.storage.lmdb;

import io.mooring.api.os.TemporaryDirectory;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.NativeLoadFailure;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Meta;

/**
 * Loads LMDB's native library. The Java binding would extract it to the temporary directory and
 * leave it behind if the process is killed. This class instead deletes the file right after loading
 * it, which is safe because it stays mapped. If the binding's system property names a directory,
 * that directory is used and not cleaned up.
 */
final class LmdbNativeLibrary {

  private static final String DIRECTORY_PROPERTY = "lmdbjava.extract.dir";

  private static boolean loaded;

  /**
   * Saved because only the first attempt throws the real cause: the JVM never retries a failed
   * class initialization.
   */
  private static @Nullable Throwable failure;

  private LmdbNativeLibrary() {}

  /**
   * Loads the library unless this process has already loaded it.
   *
   * @throws EngineException if it cannot be loaded
   */
  @SuppressWarnings("StaticAssignmentOfThrowable") // the JVM reports the cause only once
  static synchronized void load() {
    if (!loaded && failure == null) {
      try {
        if (System.getProperty(DIRECTORY_PROPERTY) != null) {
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
    try (TemporaryDirectory directory = TemporaryDirectory.create("mooring-lmdb-")) {
      System.setProperty(DIRECTORY_PROPERTY, directory.path().toString());
      try {
        Meta.version();
      } finally {
        System.clearProperty(DIRECTORY_PROPERTY);
      }
    } catch (IOException e) {
      // If the directory could not be created, let the binding report the error. If the directory
      // could not be deleted, a later startup removes it.
      Meta.version();
    }
  }
}
