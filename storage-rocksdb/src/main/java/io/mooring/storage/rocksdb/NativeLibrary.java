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
 * Loads RocksDB's native code. The Java binding would unpack 17 MB into the temporary directory and
 * leave them there whenever the process is killed. Instead, this class unpacks the library into the
 * directory of the store, loads it, and deletes the file at once: a mapped file needs no name.
 * Where the file has to stay, it would keep the store from being removed, and so goes into a {@link
 * TemporaryDirectory}.
 */
final class NativeLibrary {

  private static final String FILE_PREFIX = "librocksdbjni";

  /** The system property in which the program names a directory that allows execution. */
  private static final String DIRECTORY = "mooring.native.dir";

  private static boolean loaded;

  private NativeLibrary() {}

  /**
   * Loads the library unless this process has loaded it before.
   *
   * @throws EngineException when it cannot be loaded
   */
  static synchronized void load(Path store) {
    if (OperatingSystem.DELETES_LOADED_LIBRARIES) {
      loadFrom(store);
      loaded = true;
    } else {
      loadBelow(System.getProperty("java.io.tmpdir"));
    }
  }

  /** Like {@link #load}, for a store whose directory must not change. */
  static synchronized void loadApart() {
    loadBelow(System.getProperty(DIRECTORY, System.getProperty("java.io.tmpdir")));
  }

  private static void loadBelow(String parent) {
    if (!loaded) {
      try (TemporaryDirectory directory =
          TemporaryDirectory.create(Path.of(parent), "mooring-rocksdb-")) {
        loadFrom(directory.path());
      } catch (IOException e) {
        // Without a directory the binding reports the fault. One that stays goes at a later start.
        loadFromTemporaryDirectory();
      }
    }
    loaded = true;
  }

  private static void loadFrom(Path directory) {
    try {
      NativeLibraryLoader.getInstance().loadLibrary(directory.toString());
    } catch (IOException | LinkageError | RuntimeException e) {
      // For example on a file system that is mounted noexec. The temporary directory may still
      // work.
      loadFromTemporaryDirectory();
    } finally {
      deleteUnpacked(directory);
    }
  }

  private static void loadFromTemporaryDirectory() {
    try {
      RocksDB.loadLibrary();
    } catch (LinkageError | RuntimeException e) {
      throw NativeLoadFailure.of("rocksdb", e);
    }
  }

  private static void deleteUnpacked(Path directory) {
    try (var files = Files.newDirectoryStream(directory, FILE_PREFIX + "*")) {
      for (Path file : files) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      // A leftover file does no harm.
    }
  }
}
