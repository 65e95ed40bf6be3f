package io.mooring.snapshot;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.apply.ApplyDriver;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Machine;
import io.mooring.machine.Membership;
import io.mooring.machine.View;
import io.mooring.peer.SnapshotSink;
import io.mooring.peer.SnapshotSource;
import io.mooring.raft.SnapshotTransport;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.verify.StoreCorruption;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends and installs Raft snapshots. May be called on any thread.
 *
 * <p>An incoming snapshot is loaded into a new engine alongside the live one as it arrives, and is
 * installed by swapping the two. The replaced engine stays open for {@link
 * #RETIRED_ENGINE_RETENTION_NS}, for reads that still use an older view. It is then closed, and its
 * directory is deleted. If the disk is nearly full, that happens immediately.
 *
 * <p>{@link StoreRewriter} uses the same swap to defragment the store.
 */
public final class SnapshotService implements SnapshotTransport {

  /** The number of ranges that a transfer reads concurrently, each on its own thread. */
  public static final int PARALLEL_RANGES = 8;

  /** Owns the pin of a snapshot for a read replica, which must never prolong NOSPACE (R39). */
  public static final String REPLICA_PIN_OWNER = "transfer to a read replica";

  /** How long a replaced engine stays readable. */
  static final long RETIRED_ENGINE_RETENTION_NS = TimeUnit.SECONDS.toNanos(10);

  private final Loop transferLoop;
  private final ApplyDriver apply;
  private final EngineDirectories directories;
  private final EngineOpener opener;
  private final EngineListener memberListener;
  private final RaftConnector connector;
  private final OutgoingSnapshot outgoing;
  private final IncomingSnapshot incoming;
  private final InstallMeter meter = new InstallMeter();
  private final SnapshotSpace space;
  private final StoreRewriter rewriter;
  private final LongPredicate maySendTo;

  /** True from the start of an installation until the replaced engine has been deleted. */
  private volatile boolean swapping;

  // Confined to the transfer loop.
  private MvccEngine live;
  private final List<StandbyEngine> retired = new ArrayList<>();

  /** The engine that holds a loaded snapshot or a defragmentation copy, until it goes live. */
  private @Nullable StandbyEngine loaded;

  /** The live engine, if it came from a snapshot or a copy. */
  private @Nullable StandbyEngine installed;

  private boolean stopped;

  /** Opens engines of the type that this member uses. */
  public interface EngineOpener {
    /**
     * Opens an engine in an empty directory, sized for about {@code storeBytes} of data. Blocks.
     */
    MvccEngine open(Path directory, EngineListener listener, long storeBytes);
  }

  /** Connects this service to the peer network and to Raft, both of which are created later. */
  public interface RaftConnector {

    /** Sends a snapshot to a member, and notifies Raft when the transfer ends. */
    void send(long memberId, long term, SnapshotSource source);

    /** Cancels all outgoing snapshots. */
    void cancelSends();

    /** Passes a fully received snapshot to Raft, and returns whether it was installed. */
    Future<Boolean> receive(Loop caller, Message.InstallSnapshot snapshot);
  }

  /**
   * Settings for outgoing snapshots.
   *
   * @param readers reads the snapshots' ranges; must never reject a task
   * @param bytesPerSecond the combined rate limit for all transfers; positive
   * @param readAhead accounts for data that has been read but not yet sent
   * @param maySendTo tests whether a member may be sent a Raft snapshot; called on the peer event
   *     loop
   */
  public record SendSettings(
      Executor readers, long bytesPerSecond, MemoryAccount readAhead, LongPredicate maySendTo) {}

  /**
   * Settings for loading a snapshot or a copy.
   *
   * @param listener the listener for whichever engine is live
   * @param marginBytes the disk space that the new engine must leave free
   */
  public record LoadSettings(
      EngineDirectories directories,
      EngineOpener opener,
      EngineListener listener,
      StandbySpace.Disk disk,
      LongSupplier marginBytes) {}

  /**
   * Creates the service.
   *
   * @param transferLoop the transfer loop, whose tasks may block for a long time
   * @param apply writes to the live engine
   * @param verifyLive verifies this member's store after a snapshot or copy of it has been rejected
   */
  public SnapshotService(
      Loop transferLoop,
      ApplyDriver apply,
      SendSettings sending,
      LoadSettings loading,
      Runnable verifyLive,
      RaftConnector connector) {
    this.transferLoop = transferLoop;
    this.apply = apply;
    this.live = apply.view().engine();
    this.directories = loading.directories();
    this.opener = loading.opener();
    this.memberListener = loading.listener();
    this.maySendTo = sending.maySendTo();
    this.connector = connector;
    this.outgoing =
        new OutgoingSnapshot(
            transferLoop,
            sending.readers(),
            apply,
            sending.bytesPerSecond(),
            sending.readAhead(),
            verifyLive);
    this.space =
        new SnapshotSpace(
            transferLoop,
            loading.disk(),
            () -> live.stats().diskBytes(),
            loading.marginBytes(),
            () -> live.stats().heapBytes());
    this.incoming =
        new IncomingSnapshot(transferLoop, this::openStandby, space, connector::receive, meter);
    this.rewriter = new StoreRewriter(transferLoop, apply, this, directories, space, verifyLive);
  }

  /**
   * Returns whether this member is waiting for a snapshot, is loading one, or has installed one but
   * not yet deleted the replaced engine. Never blocks.
   */
  public boolean isReplacingState() {
    // The order matters, because an installation sets the flag before it publishes its view.
    return incoming.isPending(apply.view().appliedIndex()) || swapping;
  }

  /** Returns the heap used by the second store while a snapshot is being received. Never blocks. */
  public long standbyHeapBytes() {
    return incoming.isLoading() ? space.loadedHeapBytes() : 0;
  }

  /** Returns the metrics for installed snapshots. */
  public InstallMeter meter() {
    return meter;
  }

  /** Returns the source of this member's snapshots. */
  public SnapshotSource source() {
    return outgoing;
  }

  /** Returns the sink that receives snapshots from other members. */
  public SnapshotSink sink() {
    return incoming;
  }

  @Override
  public void send(long memberId, long term) {
    boolean isMember = apply.view().members().get(memberId) != null;
    connector.send(
        memberId,
        term,
        new SnapshotSource() {
          @Override
          public Future<Outgoing> open(Loop caller) {
            return maySendTo.test(memberId)
                ? outgoing.open(caller, isMember ? OutgoingSnapshot.PIN_OWNER : REPLICA_PIN_OWNER)
                : Future.failedFuture(
                    "this member has an unresolved state hash mismatch; see"
                        + " docs/reference/damage.md");
          }

          @Override
          public void onRejected() {
            outgoing.onRejected();
          }
        });
  }

  @Override
  public void cancelSends() {
    connector.cancelSends();
  }

  @Override
  public Future<Void> load(Loop caller, SnapshotMetadata metadata) {
    Promise<Void> promise = caller.promise();
    transferLoop.execute(() -> {
      try {
        Check.that(loaded == null, "a second snapshot was loaded before the first is live (R24)");
        meter.setInstalling(true);
        loaded = validateAndMarkComplete(metadata);
        promise.tryComplete();
      } catch (IOException | RuntimeException e) {
        meter.setInstalling(false);
        promise.tryFail(e);
      }
    });
    return promise.future();
  }

  private StandbyEngine openStandby(long minBytes) throws IOException {
    if (stopped || loaded != null) {
      throw new IOException(
          stopped ? "this member is shutting down" : "this member is replacing its store");
    }
    return StandbyEngine.open(directories, opener, memberListener, minBytes);
  }

  private StandbyEngine validateAndMarkComplete(SnapshotMetadata metadata) throws IOException {
    StandbyEngine next = incoming.take(metadata);
    try {
      Membership members = Machine.restore(next.engine()).membership();
      boolean sameMembers =
          new Configuration(members.voters(), List.of(), members.learners())
              .equals(metadata.configuration());
      if (!sameMembers) {
        throw new IOException("its member table differs from the configuration in Raft (R21)");
      }
      directories.markComplete(metadata.last());
      return next;
    } catch (IOException | RuntimeException e) {
      next.delete();
      if (StoreCorruption.findInCauses(e) != null) {
        throw new IOException(
            e.getMessage()); // omit the cause, because the live store is not affected
      }
      throw e;
    }
  }

  @Override
  public Future<View> install(Loop caller, SnapshotMetadata metadata) {
    Promise<View> promise = caller.promise();
    transferLoop.execute(() -> {
      try {
        StandbyEngine next = Check.present(loaded, "no snapshot is loaded (R24)");
        swapping = true;
        StandbyEngine replaced = next.replace(live);
        onBecameLive(next);
        long retainNs = space.isLowOnSpace(next.engine()) ? 0 : RETIRED_ENGINE_RETENTION_NS;
        apply
            .replaceEngine(transferLoop, next.engine())
            .onSuccess(view -> {
              loaded = null;
              retire(replaced, retainNs);
              live = next.engine();
              meter.setInstalling(false);
              promise.tryComplete(view);
            });
      } catch (IOException | RuntimeException e) {
        promise.tryFail(e);
      }
    });
    return promise.future();
  }

  private void onBecameLive(StandbyEngine next) {
    if (installed != null) {
      installed.retire();
    }
    installed = next;
  }

  /** Returns the component that defragments this member's store. */
  public StoreRewriter rewriter() {
    return rewriter;
  }

  MvccEngine live() {
    return live;
  }

  /** Returns the replaced engines that have not been deleted yet. */
  List<StandbyEngine> retired() {
    return retired;
  }

  /** Opens an engine for a copy of the live one. Snapshots are rejected until {@link #endCopy}. */
  StandbyEngine beginCopy() throws IOException {
    if (stopped || loaded != null || incoming.isPending(apply.view().appliedIndex())) {
      throw new EngineException(Kind.CLOSED, "this member is replacing its store", null);
    }
    StoreCopy.checkMinimumSpace(live, space.disk());
    StandbyEngine next = openStandby(live.state().logicalBytes());
    loaded = next;
    swapping = true;
    return next;
  }

  /**
   * Makes a copy the live engine if {@code replaced} is non-null, and otherwise deletes the copy.
   */
  void endCopy(StandbyEngine copy, @Nullable StandbyEngine replaced) {
    loaded = null;
    if (replaced == null) {
      copy.delete();
      swapping = !retired.isEmpty();
    } else {
      onBecameLive(copy);
      live = copy.engine();
      retired.add(replaced);
    }
  }

  /**
   * Closes every engine except the live one, and aborts any load in progress. Must be called after
   * the state machine has stopped.
   */
  public Future<Void> stop(Loop caller) {
    rewriter.cancel();
    Promise<Void> promise = caller.promise();
    Runnable close =
        () -> {
          closeStandbyEngines();
          promise.tryComplete();
        };
    // A copy step may still be running on the delete thread.
    apply.deleteLoop().execute(() -> transferLoop.execute(close));
    return promise.future();
  }

  /**
   * Closes all engines, including the live one. Called after a fatal error, once the threads that
   * use them have exited.
   */
  public void abandon() {
    try {
      closeStandbyEngines();
    } finally {
      live.close();
    }
  }

  private void closeStandbyEngines() {
    stopped = true;
    incoming.stop();
    List.copyOf(retired).forEach(this::deleteRetired);
    if (loaded != null) {
      loaded.engine().close(); // the next startup decides whether to use it or delete it
    }
  }

  private void retire(StandbyEngine replaced, long retainNs) {
    retired.add(replaced);
    transferLoop.timer(retainNs, () -> deleteRetired(replaced));
  }

  void deleteRetired(StandbyEngine replaced) {
    if (retired.remove(replaced)) {
      replaced.delete();
      swapping = !retired.isEmpty() || loaded != null;
    }
  }
}
