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
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and installs snapshots for Raft. Any thread may call it.
 *
 * <p>A snapshot is loaded into a new engine beside the live one while it arrives. To install it,
 * this service exchanges the two. The replaced engine stays open for {@link #RETIRED_ENGINE_NS},
 * for reads that still use an older view; then it is closed and its directory deleted. On a disk
 * that is nearly full it is deleted at once.
 *
 * <p>The same exchange defragments a store, with a copy of the live engine as the new one.
 */
public final class SnapshotService implements SnapshotTransport {

  /** Number of ranges that a transfer reads at the same time, each on a thread. */
  public static final int PARALLEL_RANGES = 8;

  /** Time for which a replaced engine can still be read. */
  static final long RETIRED_ENGINE_NS = TimeUnit.SECONDS.toNanos(10);

  /** That time after a copy, whose caller waits for the space. A pin extends it. */
  private static final long COPIED_ENGINE_NS = TimeUnit.SECONDS.toNanos(1);

  /** How often a replaced engine is checked for pins, and a caller for its deletion. */
  private static final long RETIRED_CHECK_NS = TimeUnit.MILLISECONDS.toNanos(100);

  /** A caller does not wait for a backup that still reads the replaced engine. */
  private static final long DELETION_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotService.class);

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
  private final Runnable verifyLive;
  private final LongPredicate admitted;

  /** From the start of an installation until the engine that it has replaced is deleted. */
  private volatile boolean exchanging;

  private volatile boolean copyCancelled;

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
    this.verifyLive = verifyLive;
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

  /**
   * Replaces the live engine with a copy, which has no free pages. The member serves meanwhile, but
   * refuses snapshots.
   *
   * @return fails with an {@link EngineException}, and the store is then unchanged: {@code FULL}
   *     without space for the copy, {@code CLOSED} beside a snapshot or another copy
   */
  public Future<Void> rewriteStore(Loop caller) {
    Promise<Void> promise = caller.promise();
    work.execute(() -> beginRewrite(promise));
    return promise.future();
  }

  private void beginRewrite(Promise<Void> promise) {
    try {
      if (stopped || loaded != null || incoming.isPending(apply.view().appliedIndex())) {
        throw new EngineException(Kind.CLOSED, "this member is replacing its store", null);
      }
      StoreCopy.admit(live, space.disk());
      StandbyEngine next = openStandby(live.state().logicalBytes());
      loaded = next;
      exchanging = true;
      new Rewrite(promise, next).scheduleStep();
    } catch (IOException | RuntimeException e) {
      failRewrite(promise, e);
    }
  }

  /** Makes {@link #rewriteStore} give up, now and later, so that a stop need not wait for it. */
  public void cancelRewrite() {
    copyCancelled = true;
  }

  /** Completes when the replaced engines are deleted, unless a long read still needs one. */
  public Future<Void> retiredDeleted(Loop caller) {
    Promise<Void> promise = caller.promise();
    work.execute(() -> awaitDeletion(promise, work.nowNs() + DELETION_WAIT_NS));
    return promise.future();
  }

  private void awaitDeletion(Promise<Void> promise, long deadlineNs) {
    if (retired.isEmpty() || work.nowNs() - deadlineNs >= 0) {
      promise.complete();
    } else {
      work.timer(RETIRED_CHECK_NS, () -> awaitDeletion(promise, deadlineNs));
    }
  }

  /** One change to a copy. The transfer loop makes it, and the apply loop adds the last changes. */
  private final class Rewrite {
    private final Promise<Void> promise;
    private final StandbyEngine next;
    private final StoreCopy copy;
    private final long beganNs = work.nowNs();

    private long pauseNs;

    // Neither is set if the copy has turned out no smaller.
    private @Nullable StandbyEngine replaced;
    private @Nullable Exception failure;

    Rewrite(Promise<Void> promise, StandbyEngine next) {
      this.promise = promise;
      this.next = next;
      this.copy =
          new StoreCopy(
              live, next.engine(), next.directory(), space.disk(), apply.pins(), work::nowNs);
    }

    /** Each step is a task, so that snapshots for other members continue. */
    void scheduleStep() {
      (copy.isAtLargeRevision() ? apply.deleteLoop() : work).execute(this::step);
    }

    private void step() {
      try {
        if (copyCancelled) {
          throw new EngineException(Kind.CLOSED, "this member is shutting down", null);
        }
        if (copy.step()) {
          scheduleStep();
        } else {
          work.execute(() -> apply.copyEngine(work, this::change).onSuccess(view -> end()));
        }
      } catch (IOException | RuntimeException e) {
        failure = e;
        work.execute(this::end);
      }
    }

    /** Returns the engine to go on with. On the apply loop. */
    private MvccEngine change(MvccEngine from) {
      long pausedNs = work.nowNs();
      try {
        copy.finish();
      } catch (IOException | RuntimeException e) {
        failure = e;
        return from;
      }
      long copyBytes = next.engine().stats().diskBytes();
      if (copyBytes >= from.stats().diskBytes()) {
        LOG.info(
            "defragmentation freed no space: the store is {} bytes and its copy is {} bytes."
                + " Compact the history first to free more",
            from.stats().diskBytes(),
            copyBytes);
        return from;
      }
      try {
        directories.announceCopy();
        replaced = next.replace(from);
        pauseNs = work.nowNs() - pausedNs;
        return next.engine();
      } catch (IOException e) {
        throw new UncheckedIOException(e); // only a start can tell which store is the live one
      }
    }

    private void end() {
      copy.close();
      loaded = null;
      StandbyEngine old = replaced;
      if (old == null) {
        next.delete();
        exchanging = !retired.isEmpty();
      } else {
        becameLive(next);
        live = next.engine();
        LOG.info(
            "defragmented the store from {} to {} bytes in {} ms, with a pause of {} ms",
            old.engine().stats().diskBytes(),
            live.stats().diskBytes(),
            TimeUnit.NANOSECONDS.toMillis(work.nowNs() - beganNs),
            TimeUnit.NANOSECONDS.toMillis(pauseNs));
        retired.add(old);
        work.timer(isShortOfSpace() ? 0 : COPIED_ENGINE_NS, () -> deleteWhenUnpinned(old));
      }
      if (failure == null) {
        promise.complete();
      } else {
        failRewrite(promise, failure);
      }
    }
  }

  /** Damage may be in either store, so it is no proof against the live one, which is verified. */
  private void failRewrite(Promise<Void> promise, Exception cause) {
    LOG.warn("defragmentation failed: {}", cause.getMessage());
    if (StoreDamage.proofIn(cause) != null) {
      verifyLive.run();
    }
    boolean refused =
        cause instanceof EngineException known
            && (known.kind() == Kind.FULL || known.kind() == Kind.CLOSED);
    promise.fail(
        refused
            ? cause
            : new EngineException(
                Kind.IO,
                "copying the store failed, and the store is unchanged: " + cause.getMessage(),
                null));
  }

  /** A backup or a snapshot that reads a copied engine may go on, as long as the disk allows it. */
  private void deleteWhenUnpinned(StandbyEngine old) {
    if (retired.contains(old) && apply.pins().isPinned(old.engine()) && !isShortOfSpace()) {
      work.timer(RETIRED_CHECK_NS, () -> deleteWhenUnpinned(old));
    } else {
      deleteRetired(old);
    }
  }

  private boolean isShortOfSpace() {
    try {
      return space.isShort(live);
    } catch (IOException unknown) {
      return true;
    }
  }

  /**
   * Closes every engine but the live one and ends a load in progress. To be called after the
   * machine has stopped.
   */
  public Future<Void> stop(Loop caller) {
    cancelRewrite();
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

  private void deleteRetired(StandbyEngine replaced) {
    if (retired.remove(replaced)) {
      replaced.delete();
      exchanging = !retired.isEmpty() || loaded != null;
    }
  }
}
