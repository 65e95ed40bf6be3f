package io.mooring.snapshot;

import io.mooring.eventloop.Loop;
import io.mooring.peer.SnapshotSink;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.SnapshotMetadata;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;

/**
 * Receives a snapshot for a member that has no usable store, and so no {@link SnapshotService}. It
 * is loaded and verified like any other. Works on the transfer loop.
 */
public final class ReplacementStore {

  /** Decides about a store that is complete, durable and closed, in the next engine directory. */
  public interface Installer {
    /** Returns false if the store is to be deleted, and another one received. Blocks. */
    boolean install(EntryId last);
  }

  private final Loop work;
  private final EngineDirectories directories;
  private final SnapshotService.Opener opener;
  private final Installer installer;
  private final IncomingSnapshot incoming;
  private boolean stopped;

  /**
   * Prepares to receive.
   *
   * @param oldBytes size of the files that the new store replaces
   * @param marginBytes free space that it must leave on the disk
   */
  public ReplacementStore(
      Loop work,
      EngineDirectories directories,
      SnapshotService.Opener opener,
      long oldBytes,
      long marginBytes,
      Installer installer) {
    this.work = work;
    this.directories = directories;
    this.opener = opener;
    this.installer = installer;
    SnapshotSpace space =
        new SnapshotSpace(work, directories::freeBytes, () -> oldBytes, () -> marginBytes, () -> 0);
    this.incoming =
        new IncomingSnapshot(work, this::openStandby, space, this::received, new InstallMeter());
  }

  /** Receives the snapshots of other members. */
  public SnapshotSink sink() {
    return incoming;
  }

  /** Deletes a store that is not complete, and refuses further ones. Any thread. */
  public Future<Void> stop() {
    Promise<Void> done = work.promise();
    work.execute(
        () -> {
          stopped = true;
          incoming.stop();
          done.complete();
        });
    return done.future();
  }

  private StandbyEngine openStandby(long leastBytes) throws IOException {
    if (stopped) {
      throw new IOException("this member no longer needs a replacement store");
    }
    // The engine is closed before it is live, so it has no events for the member.
    return StandbyEngine.open(directories, opener, failure -> {}, leastBytes);
  }

  private Future<Boolean> received(Loop caller, Message.InstallSnapshot snapshot) {
    Promise<Boolean> installed = caller.promise();
    work.execute(
        () -> {
          try {
            installed.complete(install(snapshot.metadata()));
          } catch (IOException | RuntimeException e) {
            installed.fail(e);
          }
        });
    return installed.future();
  }

  private boolean install(SnapshotMetadata metadata) throws IOException {
    StandbyEngine next = incoming.take(metadata);
    try {
      next.engine().close();
      stopped = true; // if the installer throws, the log may rely on this store already
      stopped = installer.install(metadata.last());
      return stopped;
    } finally {
      if (!stopped) {
        next.delete();
      }
    }
  }
}
