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
import io.mooring.verify.StoreDamage;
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
 * Sends and installs snapshots for Raft. Any thread may call it.
 *
 * <p>A snapshot is loaded into a new engine beside the live one while it arrives. To install it,
 * this service exchanges the two. The replaced engine stays open for {@link #RETIRED_ENGINE_NS},
 * for reads that still use an older view; then it is closed and its directory deleted. On a disk
 * that is nearly full it is deleted at once.
 *
 * <p>{@link StoreRewriter} uses the same exchange to defragment the store.
 */
public final class SnapshotService implements SnapshotTransport {

  /** Number of ranges that a transfer reads at the same time, each on a thread. */
  public static final int PARALLEL_RANGES = 8;

  /** Time for which a replaced engine can still be read. */
  static final long RETIRED_ENGINE_NS = TimeUnit.SECONDS.toNanos(10);

  private final Loop work;
  private final ApplyDriver apply;
  private final EngineDirectories directories;
  private final Opener opener;
  private final EngineListener memberListener;
  private final Carrier carrier;
  private final OutgoingSnapshot outgoing;
  private final IncomingSnapshot incoming;
  private final InstallMeter meter = new InstallMeter();
  private final SnapshotSpace space;
  private final StoreRewriter rewriter;
  private final LongPredicate admitted;

  /** From the start of an installation until the engine that it has replaced is deleted. */
  private volatile boolean exchanging;

  // The transfer loop's.
  private MvccEngine live;
  private final List<StandbyEngine> retired = new ArrayList<>();

  /** An engine with a loaded snapshot, or for a copy, until it is live. */
  private @Nullable StandbyEngine loaded;

  /** The live engine, if a snapshot has brought it. */
  private @Nullable StandbyEngine installed;

  private boolean stopped;

  /** Opens engines of this member's kind. */
  public interface Opener {
    /** Opens an engine in an empty directory, for about so many bytes of data. Blocks. */
    MvccEngine open(Path directory, EngineListener listener, long storeBytes);
  }

  /** Connects this service with the peer network and with Raft, which are created after it. */
  public interface Carrier {

    /** Sends a snapshot to a member, and informs Raft when the transfer has ended. */
    void send(long memberId, long term, SnapshotSource source);

    /** Cancels all outgoing snapshots. */
    void cancelSends();

    /** See {@code RaftDriver.received}. */
    Future<Boolean> received(Loop caller, Message.InstallSnapshot snapshot);
  }

  /**
   * How snapshots leave this member.
   *
   * @param readers reads their ranges; never refuses a task
   * @param bytesPerSecond the limit of all together; above 0
   * @param readAhead counts what they have read and not sent
   * @param admitted which members may get a snapshot for Raft; asked on the peer loop
   */
  public record Sending(
      Executor readers, long bytesPerSecond, MemoryAccount readAhead, LongPredicate admitted) {}

  /**
   * Where a snapshot or a copy is loaded.
   *
   * @param listener listener of the live engine, whichever that is
   * @param marginBytes the free space that the new engine must leave on the disk
   */
  public record Loading(
      EngineDirectories directories,
      Opener opener,
      EngineListener listener,
      StandbySpace.Disk disk,
      LongSupplier marginBytes) {}

  /**
   * Creates the service.
   *
   * @param work the transfer loop; its tasks may block for long
   * @param apply writes to the live engine
   * @param verifyLive verifies this member's store, when a snapshot or a copy of it is refused
   */
  public SnapshotService(
      Loop work,
      ApplyDriver apply,
      Sending sending,
      Loading loading,
      Runnable verifyLive,
      Carrier carrier) {
    this.work = work;
    this.apply = apply;
    this.live = apply.view().engine();
    this.directories = loading.directories();
    this.opener = loading.opener();
    this.memberListener = loading.listener();
    this.admitted = sending.admitted();
    this.carrier = carrier;
    this.outgoing =
        new OutgoingSnapshot(
            work,
            sending.readers(),
            apply,
            sending.bytesPerSecond(),
            sending.readAhead(),
            verifyLive);
    this.space =
        new SnapshotSpace(
            work,
            loading.disk(),
            () -> live.stats().diskBytes(),
            loading.marginBytes(),
            () -> live.stats().heapBytes());
    this.incoming = new IncomingSnapshot(work, this::openStandby, space, carrier::received, meter);
    this.rewriter = new StoreRewriter(work, apply, this, directories, space, verifyLive);
  }

  /**
   * Whether this member waits for a snapshot, loads one, or still has the engine that one replaced.
   * Never blocks.
   */
  public boolean isReplacingState() {
    // In this order: an installation sets the flag before it publishes its view.
    return incoming.isPending(apply.view().appliedIndex()) || exchanging;
  }

  /** Returns the size of a second store on the heap, while a snapshot arrives. Never blocks. */
  public long standbyHeapBytes() {
    return incoming.isLoading() ? space.loadedHeapBytes() : 0;
  }

  /** Counters and times of installed snapshots, for metrics. */
  public InstallMeter meter() {
    return meter;
  }

  /** Provides snapshots of this member. */
  public SnapshotSource source() {
    return outgoing;
  }

  /** Receives the snapshots of other members. */
  public SnapshotSink sink() {
    return incoming;
  }

  @Override
  public void send(long memberId, long term) {
    carrier.send(
        memberId,
        term,
        new SnapshotSource() {
          @Override
          public Future<Opened> open(Loop caller) {
            return admitted.test(memberId)
                ? outgoing.open(caller)
                : Future.failedFuture(
                    "this member has an unresolved state hash mismatch; see"
                        + " docs/reference/damage.md");
          }

          @Override
          public void refused() {
            outgoing.refused();
          }
        });
  }

  @Override
  public void cancelSends() {
    carrier.cancelSends();
  }

  @Override
  public Future<Void> load(Loop caller, SnapshotMetadata metadata) {
    Promise<Void> promise = caller.promise();
    work.execute(
        () -> {
          try {
            Check.that(
                loaded == null, "a second snapshot was loaded before the first is live (R24)");
            meter.installing(true);
            loaded = announce(metadata);
            promise.tryComplete();
          } catch (IOException | RuntimeException e) {
            meter.installing(false);
            promise.tryFail(e);
          }
        });
    return promise.future();
  }

  private StandbyEngine openStandby(long leastBytes) throws IOException {
    if (stopped || loaded != null) {
      throw new IOException(
          stopped ? "this member is shutting down" : "this member is replacing its store");
    }
    return StandbyEngine.open(directories, opener, memberListener, leastBytes);
  }

  private StandbyEngine announce(SnapshotMetadata metadata) throws IOException {
    StandbyEngine next = incoming.take(metadata);
    try {
      Membership members = Machine.restore(next.engine()).membership();
      boolean sameMembers =
          new Configuration(members.voters(), List.of(), members.learners())
              .equals(metadata.configuration());
      if (!sameMembers) {
        throw new IOException("its member table differs from the configuration in Raft (R21)");
      }
      directories.announce(metadata.last());
      return next;
    } catch (IOException | RuntimeException e) {
      next.delete();
      if (StoreDamage.proofIn(e) != null) {
        throw new IOException(e.getMessage()); // without the cause: the live store is not affected
      }
      throw e;
    }
  }

  @Override
  public Future<View> install(Loop caller, SnapshotMetadata metadata) {
    Promise<View> promise = caller.promise();
    work.execute(
        () -> {
          try {
            StandbyEngine next = Check.present(loaded, "no snapshot is loaded (R24)");
            exchanging = true;
            StandbyEngine replaced = next.replace(live);
            becameLive(next);
            long retainNs = space.isShort(next.engine()) ? 0 : RETIRED_ENGINE_NS;
            apply
                .replaceEngine(work, next.engine())
                .onSuccess(
                    view -> {
                      loaded = null;
                      retire(replaced, retainNs);
                      live = next.engine();
                      meter.installing(false);
                      promise.tryComplete(view);
                    });
          } catch (IOException | RuntimeException e) {
            promise.tryFail(e);
          }
        });
    return promise.future();
  }

  private void becameLive(StandbyEngine next) {
    if (installed != null) {
      installed.retire();
    }
    installed = next;
  }

  /** Defragments this member's store. */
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
    StoreCopy.admit(live, space.disk());
    StandbyEngine next = openStandby(live.state().logicalBytes());
    loaded = next;
    exchanging = true;
    return next;
  }

  /** Makes a copy the live engine if it has replaced one, and otherwise deletes it. */
  void endCopy(StandbyEngine copy, @Nullable StandbyEngine replaced) {
    loaded = null;
    if (replaced == null) {
      copy.delete();
      exchanging = !retired.isEmpty();
    } else {
      becameLive(copy);
      live = copy.engine();
      retired.add(replaced);
    }
  }

  /**
   * Closes every engine but the live one and ends a load in progress. To be called after the
   * machine has stopped.
   */
  public Future<Void> stop(Loop caller) {
    rewriter.cancel();
    Promise<Void> promise = caller.promise();
    Runnable close =
        () -> {
          closeStandbyEngines();
          promise.tryComplete();
        };
    // A step of a copy may still be running on the delete loop.
    apply.deleteLoop().execute(() -> work.execute(close));
    return promise.future();
  }

  /** Closes all engines, the live one too. After a fatal fault, once their threads have ended. */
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
      loaded.engine().close(); // the next start decides whether to use or to delete it
    }
  }

  private void retire(StandbyEngine replaced, long retainNs) {
    retired.add(replaced);
    work.timer(retainNs, () -> deleteRetired(replaced));
  }

  void deleteRetired(StandbyEngine replaced) {
    if (retired.remove(replaced)) {
      replaced.delete();
      exchanging = !retired.isEmpty() || loaded != null;
    }
  }
}
