package io.mooring.store;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.storage.EngineStats;
import io.mooring.apply.ApplyDriver;
import io.mooring.apply.largedelete.LargeDeleteDriver;
import io.mooring.base.Check;
import io.mooring.base.MemoryUse;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Membership;
import io.mooring.machine.View;
import io.mooring.raft.AppliedListener;
import io.mooring.store.Environment.LoopRole;
import io.mooring.verify.Scrubber;
import org.jspecify.annotations.Nullable;

/** The first stage of a store: the state machine as restored from the engine. Nothing runs yet. */
public final class RestoredStore {

  final Environment environment;
  final StoreConfig config;
  final Scrubber scrubber;
  final DiskSpaceMonitor disk;
  private final ApplyDriver apply;
  private final ClusterCapacity capacity;

  /**
   * The only reference from an earlier stage to a later one. It is needed because Raft starts from
   * the restored state, and the state machine then reports to Raft.
   */
  private volatile @Nullable ReplicatedStore nextStage;

  /** Restores the state machine. Blocks. */
  public RestoredStore(Environment environment, StoreConfig config) {
    this.environment = environment;
    this.config = config;
    Environment.Threads threads = environment.threads();
    Environment.Storage storage = environment.storage();
    Environment.Memory memory = environment.memory();
    LargeDeleteDriver.Config largeDeletes =
        new LargeDeleteDriver.Config(
            threads.loop(LoopRole.DELETE),
            config.largeDeleteKeys(),
            memory.ledger().account(MemoryUse.DELETE_PREVIEW));
    apply =
        new ApplyDriver(
            new ApplyDriver.Settings(
                config.slowApplyNs(),
                memory.ledger().account(MemoryUse.PREVIOUS_VALUES),
                threads.prefetch(),
                largeDeletes),
            threads.loop(LoopRole.APPLY),
            storage.engine(),
            storage.pins(),
            new ApplyProgress(),
            environment.fatal());
    capacity =
        new ClusterCapacity(
            config.memberId(),
            memory.maxRevisionHeapBytes(),
            memory.unlentRevisionBytes(),
            config.quota(),
            apply::view);
    disk =
        new DiskSpaceMonitor(
            threads.loop(LoopRole.FILES), new Disks(), capacity, config.maxRequestBytes());
    scrubber =
        new Scrubber(
            threads.loop(LoopRole.VERIFY),
            () -> apply.view().engine(),
            storage.pins(),
            environment.clock()::unixMs,
            environment.fatal());
  }

  /**
   * Builds the next stage, which owns the log and the engine from now on. Call once; never blocks.
   */
  public ReplicatedStore buildStore(Loop raftLoop, Peers peers) {
    ReplicatedStore store = new ReplicatedStore(this, raftLoop, peers);
    nextStage = store;
    return store;
  }

  public ApplyDriver apply() {
    return apply;
  }

  public ClusterCapacity capacity() {
    return capacity;
  }

  /**
   * Returns the size of the second heap-resident store that exists while a Raft snapshot is being
   * received. Any thread.
   */
  public long standbyHeapBytes() {
    ReplicatedStore store = nextStage;
    return store == null ? 0 : store.snapshots().standbyHeapBytes();
  }

  private final class ApplyProgress implements AppliedListener {
    @Override
    public void onConfigChangeApplied(long index, boolean accepted, Membership membership) {
      store().raft().onConfigChangeApplied(index, accepted, membership);
    }

    @Override
    public void onApplied(View view) {
      store().onApplied(view);
    }

    private ReplicatedStore store() {
      return Check.present(nextStage, "an entry was applied before Raft was created");
    }
  }

  private final class Disks implements DiskSpaceMonitor.Storage {
    @Override
    public DiskSpaceMonitor.Disk engineDisk() {
      return environment.storage().engineDisk();
    }

    @Override
    public DiskSpaceMonitor.Disk logDisk() {
      return environment.storage().logDisk();
    }

    @Override
    public EngineStats engineStats() {
      return apply.view().engine().stats();
    }

    @Override
    public long engineIndex() {
      return apply.view().engine().base().state().appliedIndex();
    }

    @Override
    public boolean isLogOutOfSpace() {
      return environment.storage().log().meter().isDiskFull();
    }

    @Override
    public boolean isReplacingState() {
      ReplicatedStore store = nextStage;
      return store != null && store.snapshots().isReplacingState();
    }

    @Override
    public boolean isLearner() {
      return apply.view().members().isLearner(config.memberId());
    }

    @Override
    public void releaseSpace(long freeBytes) {
      apply.view().engine().releaseSpace(freeBytes);
    }
  }
}
