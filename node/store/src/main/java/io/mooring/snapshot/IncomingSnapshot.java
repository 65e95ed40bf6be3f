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
import io.mooring.verify.StoreCorruption;
import io.mooring.verify.StoreVerifier;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives Raft snapshots, one at a time. Each chunk is verified and loaded directly into a new
 * engine, so the disk holds the old and new states but no intermediate file. The engine is synced
 * and verified before Raft is told about the snapshot, and is deleted unless Raft installs it. A
 * load is aborted if there is not enough disk space; see {@link SnapshotSpace}.
 *
 * <p>If a stream breaks, the partially loaded engine is kept for {@link #RESUME_TIMEOUT_NS}, and a
 * stream with the same transfer ID resumes it. Any other snapshot replaces that engine immediately,
 * because another leader's state is from a different point in time and its chunks would not fit. A
 * restart also deletes the engine.
 */
final class IncomingSnapshot implements SnapshotSink {

  private static final Logger LOG = LoggerFactory.getLogger(IncomingSnapshot.class);

  /** Twice as long as a sender keeps trying to resume. */
  static final long RESUME_TIMEOUT_NS = TimeUnit.MINUTES.toNanos(2);

  private final Loop transferLoop;
  private final Engines engines;
  private final SnapshotSpace space;
  private final Installer installer;
  private final InstallMeter meter;

  /**
   * The latest stream of the snapshot that is being received or installed. Confined to the peer
   * event loop.
   */
  private @Nullable Stream current;

  /** The load that currently has an open engine. Written on the transfer loop. */
  private volatile @Nullable Load loading;

  /** The last index of the latest snapshot that a leader has offered, or 0 if there is none. */
  private volatile long offeredIndex;

  /** Provides the engine for a snapshot. */
  interface Engines {
    /** Opens an empty engine for at least {@code minBytes} of data. Called on the transfer loop. */
    StandbyEngine open(long minBytes) throws IOException;
  }

  /** Passes a complete snapshot to Raft, which decides whether to install it. */
  interface Installer {
    Future<Boolean> install(Loop caller, Message.InstallSnapshot snapshot);
  }

  private enum State {
    RECEIVING,
    SUSPENDED,
    INSTALLING
  }

  IncomingSnapshot(
      Loop transferLoop,
      Engines engines,
      SnapshotSpace space,
      Installer installer,
      InstallMeter meter) {
    this.transferLoop = transferLoop;
    this.engines = engines;
    this.space = space;
    this.installer = installer;
    this.meter = meter;
  }

  @Override
  public @Nullable Incoming begin(Loop caller, Header header) {
    offeredIndex = header.snapshot().metadata().last().index();
    Stream previous = current;
    // The sender may notice a broken stream first, so the previous stream may not be suspended yet.
    if (previous != null
        && previous.state != State.INSTALLING
        && previous.load.isResumedBy(header)) {
      current = new Stream(caller, previous.load, header.firstChunk());
      return current;
    }
    if (header.firstChunk() != 0 || (previous != null && previous.state != State.SUSPENDED)) {
      return null;
    }
    if (previous != null) {
      previous.discard();
    }
    current = new Stream(caller, new Load(header), 0);
    return current;
  }

  /**
   * Transfers ownership of the engine that holds a complete and durable snapshot. Must be called on
   * the transfer loop.
   *
   * @throws IOException if no such snapshot has been received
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
   * Returns whether a snapshot is being loaded, or one newer than {@code appliedIndex} has been
   * offered. May be called on any thread.
   */
  boolean isPending(long appliedIndex) {
    return loading != null || offeredIndex > appliedIndex;
  }

  /** Returns whether a second engine is open. May be called on any thread. */
  boolean isLoading() {
    return loading != null;
  }

  /**
   * Deletes the engine of any snapshot that has not been {@linkplain #take taken}. Must be called
   * on the transfer loop.
   */
  void stop() {
    if (loading != null) {
      loading.delete();
    }
  }

  /** One stream of a snapshot. Confined to the peer event loop. */
  private final class Stream implements Incoming {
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
    public Future<Boolean> loadChunk(byte[] bytes) {
      if (!isReceiving()) {
        return Future.failedFuture("a newer stream has replaced this one");
      }
      long number = nextChunk++;
      Promise<Boolean> promise = caller.promise();
      transferLoop.execute(() -> advance(number, bytes, promise));
      return promise.future();
    }

    /**
     * Loads a chunk on the transfer loop. For the last chunk, this method reschedules itself for
     * each verification step, so that shutdown does not have to wait.
     */
    private void advance(long number, byte[] bytes, Promise<Boolean> promise) {
      try {
        boolean last = load.accept(number, bytes);
        if (last && load.verifyStep()) {
          transferLoop.execute(() -> advance(number, bytes, promise));
        } else {
          promise.tryComplete(last);
        }
      } catch (IOException | RuntimeException e) {
        LOG.warn("rejected the Raft snapshot at {}: {}", load.last(), e.getMessage());
        load.delete();
        // Drop the cause, because corruption in the received data says nothing about the live
        // store.
        promise.tryFail(
            StoreCorruption.findInCauses(e) == null ? e : new IOException(e.getMessage()));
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
        caller.timer(RESUME_TIMEOUT_NS, this::discard);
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
        transferLoop.execute(load::delete);
      }
    }
  }

  /**
   * The load of one snapshot, which may span several streams. Its mutable fields are confined to
   * the transfer loop.
   */
  private final class Load {
    private final Header header;
    private @Nullable StandbyEngine standby;
    private @Nullable TransferReader reader;

    /** Non-null from the last chunk until the engine has been verified. */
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

    /**
     * Loads a chunk, unless an earlier stream has already delivered it. Returns whether it is the
     * last chunk.
     */
    boolean accept(long number, byte[] chunk) throws IOException {
      if (ended || number > loadedChunks) {
        throw new IOException("the chunks before chunk " + number + " are missing");
      }
      if (number == loadedChunks) {
        try {
          load(chunk);
        } catch (EngineException e) {
          if (e.kind() == EngineException.Kind.FULL) {
            throw space.recordDiskExhausted(e.getMessage());
          }
          throw e;
        }
      }
      return durable && number == loadedChunks - 1;
    }

    private void load(byte[] chunk) throws IOException {
      TransferReader activeReader = reader == null ? open() : reader;
      MvccEngine engine = Check.present(standby, "no engine was opened").engine();
      activeReader.accept(chunk);
      loadedChunks++;
      space.check(engine, false);
      if (activeReader.complete()) {
        sync(engine, activeReader.finish());
        space.check(engine, true);
      }
    }

    private TransferReader open() throws IOException {
      startedNs = transferLoop.nowNs();
      space.admit(header.minBytes());
      standby = engines.open(header.minBytes());
      loading = this;
      reader = TransferReader.into(standby.engine());
      return reader;
    }

    private void sync(MvccEngine engine, EngineState state) throws IOException {
      EntryId received = new EntryId(state.appliedIndex(), state.appliedTerm());
      if (!received.equals(last())) {
        throw new IOException("the received state is at " + received + ", expected " + last());
      }
      long syncStartedNs = transferLoop.nowNs();
      long durableIndex = engine.sync();
      Check.that(
          durableIndex == received.index(), "a loaded snapshot is not durable (R24)", durableIndex);
      meter.syncsNs.record(transferLoop.nowNs() - syncStartedNs);
      verifier = new StoreVerifier(engine);
      meter.savesNs.record(transferLoop.nowNs() - startedNs);
      durable = true;
    }

    /** Runs one step of verifying the loaded engine. Returns whether more steps remain. */
    boolean verifyStep() {
      if (verifier != null && !verifier.step()) {
        verifier.close();
        verifier = null;
      }
      return verifier != null;
    }

    /** Ends the load, and returns its engine if it still has one. */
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
