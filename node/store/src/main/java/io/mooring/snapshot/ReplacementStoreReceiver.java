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
 * Receives a Raft snapshot for a member that has no usable store, and therefore no {@link
 * SnapshotService}. The snapshot is loaded and verified like any other. Runs on the transfer loop.
 */
public final class ReplacementStoreReceiver {

  /**
   * Decides whether to install the store in the next engine directory, which is complete, durable
   * and closed.
   */
  public interface Installer {
    /** Returns false to delete the store and receive another one. Blocks. */
    boolean install(EntryId last);
  }

  private final Loop transferLoop;
  private final EngineDirectories directories;
  private final SnapshotService.EngineOpener opener;
  private final Installer installer;
  private final IncomingSnapshot incoming;
  private boolean stopped;

  /**
   * Creates the receiver.
   *
   * @param oldBytes the size of the files that the new store replaces
   * @param marginBytes the disk space that the new store must leave free
   */
  public ReplacementStoreReceiver(
      Loop transferLoop,
      EngineDirectories directories,
      SnapshotService.EngineOpener opener,
      long oldBytes,
      long marginBytes,
      Installer installer) {
    this.transferLoop = transferLoop;
    this.directories = directories;
    this.opener = opener;
    this.installer = installer;
    SnapshotSpace space =
        new SnapshotSpace(
            transferLoop, directories::freeBytes, () -> oldBytes, () -> marginBytes, () -> 0);
    this.incoming =
        new IncomingSnapshot(
            transferLoop, this::openStandby, space, this::onReceived, new InstallMeter());
  }

  /** Returns the sink that receives snapshots from other members. */
  public SnapshotSink sink() {
    return incoming;
  }

  /** Deletes any incomplete store, and rejects further snapshots. May be called on any thread. */
  public Future<Void> stop() {
    Promise<Void> done = transferLoop.promise();
    transferLoop.execute(() -> {
      stopped = true;
      incoming.stop();
      done.complete();
    });
    return done.future();
  }

  private StandbyEngine openStandby(long minBytes) throws IOException {
    if (stopped) {
      throw new IOException("this member no longer needs a replacement store");
    }
    // The engine is closed before it goes live, so the member needs none of its events.
    return StandbyEngine.open(directories, opener, failure -> {}, minBytes);
  }

  private Future<Boolean> onReceived(Loop caller, Message.InstallSnapshot snapshot) {
    Promise<Boolean> installed = caller.promise();
    transferLoop.execute(() -> {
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
      stopped = true; // if the installer throws, the Raft log may already depend on this store
      stopped = installer.install(metadata.last());
      return stopped;
    } finally {
      if (!stopped) {
        next.delete();
      }
    }
  }
}
