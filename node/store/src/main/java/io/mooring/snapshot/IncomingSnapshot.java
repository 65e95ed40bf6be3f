package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.transfer.TransferReader;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.peer.SnapshotSink;
import io.mooring.raft.core.EntryId;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.verify.StoreDamage;
import io.mooring.verify.StoreVerifier;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives snapshots, one at a time. Each chunk is verified and loaded into a new engine at once,
 * so the disk holds the old state and the new one, and no file in between. The engine is synced and
 * verified before Raft learns of the snapshot, and deleted unless Raft installs it. A load that the
 * disk has no space for is given up, see {@link SnapshotSpace}.
 *
 * <p>When a stream breaks, the half-loaded engine waits for {@link #SUSPENDED_NS}, and a stream
 * with the same transfer id continues it. Any other snapshot replaces it at once: another leader
 * has a state of another moment, so its chunks do not fit. A restart deletes it, too.
 */
final class IncomingSnapshot implements SnapshotSink {

  private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshot.class);

  /** Twice the time for which a sender tries to resume. */
  static final long SUSPENDED_NS = TimeUnit.MINUTES.toNanos(2);

  private final Loop work;
  private final Engines engines;
  private final SnapshotSpace space;
  private final Installer installer;
  private final InstallMeter meter;

  /** The newest stream of the snapshot that is being received or installed. The peer loop's. */
  private @Nullable Stream current;

  /** The load that has an engine. Written on the transfer loop. */
  private volatile @Nullable Load loading;

  /** Last index of the newest snapshot that a leader has offered; 0 for none. */
  private volatile long offeredIndex;

  /** Provides the engine for a snapshot. */
  interface Engines {
    /** Opens an empty engine for so many bytes. On the transfer loop. */
    StandbyEngine open(long leastBytes) throws IOException;
  }

  /** Decides whether a complete snapshot is installed: Raft. */
  interface Installer {
    Future<Boolean> install(Loop caller, Message.InstallSnapshot snapshot);
  }

  private enum State {
    RECEIVING,
    SUSPENDED,
    INSTALLING
  }

  IncomingSnapshot(
      Loop work, Engines engines, SnapshotSpace space, Installer installer, InstallMeter meter) {
    this.work = work;
    this.engines = engines;
    this.space = space;
    this.installer = installer;
    this.meter = meter;
  }

  @Override
  public @Nullable Arriving begin(Loop caller, Header header) {
    offeredIndex = header.snapshot().metadata().last().index();
    Stream before = current;
    // The sender may notice a broken stream first, so the one before need not be suspended yet.
    if (before != null && before.state != State.INSTALLING && before.load.isResumedBy(header)) {
      current = new Stream(caller, before.load, header.firstChunk());
      return current;
    }
    if (header.firstChunk() != 0 || (before != null && before.state != State.SUSPENDED)) {
      return null;
    }
    if (before != null) {
      before.discard();
    }
    current = new Stream(caller, new Load(header), 0);
    return current;
  }

  /**
   * Hands over the engine of a complete and durable snapshot. On the transfer loop.
   *
   * @throws IOException when no such snapshot was received
   */
  StandbyEngine take(SnapshotMetadata metadata) throws IOException {
    Load load = loading;
    if (load == null
        || !load.durable
        || load.verifier != null
        || !load.header.snapshot().metadata().equals(metadata)) {
      throw new IOException("no snapshot of " + metadata.last() + " was received");
    }
    return Check.present(load.end(), "a complete snapshot has no engine");
  }

  /**
   * Whether a snapshot is being loaded, or one was offered that is newer than a state. Any thread.
   */
  boolean isPending(long appliedIndex) {
    return loading != null || offeredIndex > appliedIndex;
  }

  /** Whether a second engine is open. Any thread. */
  boolean isLoading() {
    return loading != null;
  }

  /** Deletes the engine of a snapshot that has not been handed over. On the transfer loop. */
  void stop() {
    if (loading != null) {
      loading.delete();
    }
  }

  /** One stream of a snapshot. Confined to the peer loop. */
  private final class Stream implements Arriving {
    private final Loop caller;
    private final Load load;
    private long nextChunk;
    private State state = State.RECEIVING;

    Stream(Loop caller, Load load, long firstChunk) {
      this.caller = caller;
      this.load = load;
      this.nextChunk = firstChunk;
    }

    @Override
    public Future<Boolean> chunk(byte[] bytes) {
      if (!isReceiving()) {
        return Future.failedFuture("a newer stream has replaced this one");
      }
      long number = nextChunk++;
      Promise<Boolean> promise = caller.promise();
      work.execute(() -> advance(number, bytes, promise));
      return promise.future();
    }

    /**
     * On the transfer loop. The last chunk repeats it for each step of the verification, so that a
     * stop need not wait.
     */
    private void advance(long number, byte[] bytes, Promise<Boolean> promise) {
      try {
        boolean last = load.accept(number, bytes);
        if (last && load.verifyStep()) {
          work.execute(() -> advance(number, bytes, promise));
        } else {
          promise.tryComplete(last);
        }
      } catch (IOException | RuntimeException e) {
        LOG.warn("rejected the Raft snapshot at {}: {}", load.last(), e.getMessage());
        load.delete();
        // Damage in what has arrived is no proof against the live store.
        promise.tryFail(StoreDamage.proofIn(e) == null ? e : new IOException(e.getMessage()));
      }
    }

    @Override
    public Future<Boolean> install() {
      if (!isReceiving()) {
        return Future.succeededFuture(false);
      }
      state = State.INSTALLING;
      return installer.install(caller, load.header.snapshot()).onComplete(done -> discard());
    }

    @Override
    public void suspend() {
      if (isReceiving()) {
        state = State.SUSPENDED;
        caller.timer(SUSPENDED_NS, this::discard);
      }
    }

    @Override
    public void abandon() {
      if (state != State.INSTALLING) {
        discard();
      }
    }

    private boolean isReceiving() {
      return current == this && state == State.RECEIVING;
    }

    private void discard() {
      if (current == this) {
        current = null;
        work.execute(load::delete);
      }
    }
  }

  /** The loading of one snapshot. Its mutable fields are confined to the transfer loop. */
  private final class Load {
    private final Header header;
    private @Nullable StandbyEngine standby;
    private @Nullable TransferReader reader;

    /** Present from the last chunk until the engine is verified. */
    private @Nullable StoreVerifier verifier;

    private long loadedChunks;
    private long startedNs;
    private boolean durable;
    private boolean ended;

    Load(Header header) {
      this.header = header;
    }

    EntryId last() {
      return header.snapshot().metadata().last();
    }

    boolean isResumedBy(Header next) {
      return next.transferId() == header.transferId() && next.snapshot().equals(header.snapshot());
    }

    /** Loads a chunk, unless an earlier stream has brought it. Returns whether it is the last. */
    boolean accept(long number, byte[] chunk) throws IOException {
      if (ended || number > loadedChunks) {
        throw new IOException("the chunks before chunk " + number + " are missing");
      }
      if (number == loadedChunks) {
        try {
          load(chunk);
        } catch (EngineException e) {
          if (e.kind() == EngineException.Kind.FULL) {
            throw space.exhausted(e.getMessage());
          }
          throw e;
        }
      }
      return durable && number == loadedChunks - 1;
    }

    private void load(byte[] chunk) throws IOException {
      TransferReader into = reader == null ? open() : reader;
      MvccEngine engine = Check.present(standby, "no engine was opened").engine();
      into.accept(chunk);
      loadedChunks++;
      space.check(engine, false);
      if (into.complete()) {
        sync(engine, into.finish());
        space.check(engine, true);
      }
    }

    private TransferReader open() throws IOException {
      startedNs = work.nowNs();
      space.admit(header.leastBytes());
      standby = engines.open(header.leastBytes());
      loading = this;
      reader = TransferReader.into(standby.engine());
      return reader;
    }

    private void sync(MvccEngine engine, EngineState state) throws IOException {
      EntryId received = new EntryId(state.appliedIndex(), state.appliedTerm());
      if (!received.equals(last())) {
        throw new IOException("the received state is at " + received + ", expected " + last());
      }
      long syncNs = work.nowNs();
      long durableIndex = engine.sync();
      Check.that(
          durableIndex == received.index(), "a loaded snapshot is not durable (R24)", durableIndex);
      meter.syncsNs.record(work.nowNs() - syncNs);
      verifier = new StoreVerifier(engine);
      meter.savesNs.record(work.nowNs() - startedNs);
      durable = true;
    }

    /** Verifies a part of the loaded engine, and returns whether there is more. */
    boolean verifyStep() {
      if (verifier != null && !verifier.step()) {
        verifier.close();
        verifier = null;
      }
      return verifier != null;
    }

    /** Ends the load; returns its engine, if it still has one. */
    @Nullable StandbyEngine end() {
      StandbyEngine engine = standby;
      if (reader != null) {
        reader.close();
      }
      if (verifier != null) {
        verifier.close();
      }
      if (loading == this) {
        loading = null;
      }
      ended = true;
      reader = null;
      verifier = null;
      standby = null;
      return engine;
    }

    void delete() {
      StandbyEngine engine = end();
      if (engine != null) {
        engine.delete();
      }
    }
  }
}
