package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An engine other than the live one, together with its directory. It is either being loaded with a
 * Raft snapshot or a defragmentation copy, or has been replaced by one. Confined to the transfer
 * loop, except that defragmentation calls {@link #replace} on the apply thread. Its methods block.
 */
final class StandbyEngine {

  private static final Logger LOG = LoggerFactory.getLogger(StandbyEngine.class);

  private final EngineDirectories directories;
  private final Path directory;
  private final MvccEngine engine;
  private final StandbyListener listener;

  private StandbyEngine(
      EngineDirectories directories, Path directory, MvccEngine engine, StandbyListener listener) {
    this.directories = directories;
    this.directory = directory;
    this.engine = engine;
    this.listener = listener;
  }

  /**
   * Opens an empty engine in the next engine directory.
   *
   * @param memberListener receives the engine's events once it is live
   */
  static StandbyEngine open(
      EngineDirectories directories,
      SnapshotService.EngineOpener opener,
      EngineListener memberListener,
      long storeBytes)
      throws IOException {
    Path directory = directories.prepareNext();
    StandbyListener listener = new StandbyListener(memberListener);
    try {
      return new StandbyEngine(
          directories, directory, opener.open(directory, listener, storeBytes), listener);
    } catch (RuntimeException e) {
      deleteDirectory(directories, directory);
      throw e;
    }
  }

  Path directory() {
    return directory;
  }

  MvccEngine engine() {
    return engine;
  }

  /**
   * Records on disk that this engine is now the live one. It must already have been {@linkplain
   * EngineDirectories#markComplete marked complete}.
   *
   * @return the previously live engine, with its directory
   */
  StandbyEngine replace(MvccEngine live) throws IOException {
    StandbyEngine replaced = new StandbyEngine(directories, directories.live(), live, listener);
    directories.switchToNext();
    listener.becomeLive();
    return replaced;
  }

  /** Stops forwarding this engine's events, because it has been replaced. */
  void retire() {
    listener.retire();
  }

  /** Closes the engine and deletes its directory. */
  void delete() {
    try {
      engine.close();
    } catch (EngineException e) {
      LOG.warn("failed to close the storage engine in {}: {}", directory, e.getMessage());
    }
    deleteDirectory(directories, directory);
  }

  private static void deleteDirectory(EngineDirectories directories, Path directory) {
    try {
      directories.remove(directory);
    } catch (IOException e) {
      LOG.warn(
          "failed to delete {}; will retry at the next startup: {}", directory, e.getMessage());
    }
  }
}
