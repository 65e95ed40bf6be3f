package io.mooring.storage.lmdb;

import io.mooring.api.os.TemporaryDirectory;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.NativeLoadFailure;
import java.io.IOException;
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
    try (TemporaryDirectory directory = TemporaryDirectory.create("mooring-lmdb-")) {
      System.setProperty(DIRECTORY, directory.path().toString());
      try {
        Meta.version();
      } finally {
        System.clearProperty(DIRECTORY);
      }
    } catch (IOException e) {
      // Without a directory the binding reports the fault. One that stays goes at a later start.
      Meta.version();
    }
  }
}
