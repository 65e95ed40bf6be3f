package io.mooring.storage.rocksdb;

import io.mooring.api.os.OperatingSystem;
import io.mooring.api.os.TemporaryDirectory;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.ordered.NativeLoadFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.rocksdb.NativeLibraryLoader;
import org.rocksdb.RocksDB;

/**
 * Loads RocksDB's native library. The Java binding would extract 17 MB to the temporary directory
 * and leave it behind whenever the process is killed. This class instead extracts the library to
 * the store's directory, loads it, and immediately deletes the file, which is safe because it stays
 * mapped. On systems that cannot delete a loaded library, the file would prevent the store's
 * removal, so it is extracted to a {@link TemporaryDirectory}.
 */
final class RocksNativeLibrary {

  private static final String FILE_PREFIX = "librocksdbjni";

  /** The Mooring process sets this system property to a directory that is not mounted noexec. */
  private static final String DIRECTORY_PROPERTY = "mooring.native.dir";

  private static boolean loaded;

  private RocksNativeLibrary() {}

  /**
   * Loads the library unless this process has already loaded it.
   *
   * @throws EngineException if it cannot be loaded
   */
  static synchronized void load(Path store) {
    if (OperatingSystem.DELETES_LOADED_LIBRARIES) {
      loadFrom(store);
      loaded = true;
    } else {
      loadFromTemporaryDirectoryIn(System.getProperty("java.io.tmpdir"));
    }
  }

  /** Like {@link #load}, for a store whose directory must not be modified. */
  static synchronized void loadOutsideStore() {
    loadFromTemporaryDirectoryIn(
        System.getProperty(DIRECTORY_PROPERTY, System.getProperty("java.io.tmpdir")));
  }

  private static void loadFromTemporaryDirectoryIn(String parent) {
    if (!loaded) {
      try (TemporaryDirectory directory =
          TemporaryDirectory.create(Path.of(parent), "mooring-rocksdb-")) {
        loadFrom(directory.path());
      } catch (IOException e) {
        // If the directory could not be created, let the binding report the error. If the directory
        // could not be deleted, a later startup removes it.
        loadFromDefaultLocation();
      }
    }
    loaded = true;
  }

  private static void loadFrom(Path directory) {
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
    } catch (IOException | LinkageError | RuntimeException e) {
      // This happens on a file system that is mounted noexec, for example. The temporary directory
      // may still work.
      loadFromDefaultLocation();
    } finally {
      deleteExtracted(directory);
    }
  }

  private static void loadFromDefaultLocation() {
    try {
      RocksDB.loadLibrary();
    } catch (LinkageError | RuntimeException e) {
      throw NativeLoadFailure.of("rocksdb", e);
    }
  }

  private static void deleteExtracted(Path directory) {
    try (var files = Files.newDirectoryStream(directory, FILE_PREFIX + "*")) {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      // A leftover file does no harm.
    }
  }
}
