package io.mooring.store;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.HealthWarnings;
import io.mooring.base.MemoryLedger;
import io.mooring.damage.StateComparison;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Loop;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.Configuration;
import io.mooring.read.ReaderPool;
import io.mooring.snapshot.EngineDirectories;
import io.mooring.snapshot.StandbySpace;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The threads, clock, memory and storage that a store runs on, either real or simulated.
 *
 * @param comparisonRecords persists what the state comparison must remember across a restart
 * @param warnings receives health warnings
 * @param fatal stops the member when one of its components fails
 */
public record Environment(
    Threads threads,
    Clock clock,
    Memory memory,
    Storage storage,
    StateComparison.StoreMetadata comparisonRecords,
    HealthWarnings warnings,
    FatalHandler fatal) {

  /**
   * The purpose of a loop that no verticle owns. Tasks may block on all of them except {@link
   * #PEER}.
   */
  public enum LoopRole {
    /** Writes and syncs the log. */
    LOG,
    /** Preallocates log segments and measures the disks. */
    FILES,
    /** Runs the state machine. */
    APPLY,
    /** Runs large deletes. */
    DELETE,
    /** Prepares outgoing Raft snapshots and loads incoming ones. */
    TRANSFER,
    /** Verifies the store. */
    VERIFY,
    /** The event loop for requests between members. */
    PEER
  }

  /**
   * The threads that no verticle owns.
   *
   * @param rangeReaders reads the ranges of outgoing Raft snapshots; never rejects a task
   */
  public record Threads(
      Function<LoopRole, Loop> loops,
      Executor prefetch,
      Executor rangeReaders,
      ReaderPool.Reporting readers) {

    Loop loop(LoopRole role) {
      return loops.apply(role);
    }
  }

  /**
   * The member's heap.
   *
   * @param maxRevisionHeapBytes the maximum heap that one revision's changes may use
   * @param unlentRevisionBytes the part of that limit that clients have not borrowed; see {@link
   *     ClusterCapacity}
   */
  public record Memory(
      MemoryLedger ledger, long maxRevisionHeapBytes, LongSupplier unlentRevisionBytes) {}

  /**
   * The log and the engine, which are open and consistent with each other, and the disks that hold
   * them.
   */
  public interface Storage {

    /**
     * The engine at startup. A Raft snapshot or defragmentation later replaces it with a successor.
     */
    MvccEngine engine();

    /**
     * The Raft log. The log thread owns it once {@link RestoredStore#buildStore} has been called.
     */
    SegmentLog log();

    /** The pin registry shared by the engine and all its successors. */
    PinRegistry pins();

    /**
     * The configuration of the cluster that a new member is joining, or null if its own data lists
     * the members.
     */
    @Nullable Configuration joining();

    /** The directories of the engine and its successors. */
    EngineDirectories engineDirectories();

    /** Measures the free space available for a successor engine. */
    default StandbySpace.Disk standbyDisk() {
      return engineDirectories()::freeBytes;
    }

    /**
     * Opens another engine of the same kind in an empty directory, sized for {@code storeBytes} of
     * data. Blocks.
     */
    MvccEngine openEngine(Path empty, EngineListener listener, long storeBytes);

    /** Receives a successor engine's events while it is the live engine. */
    EngineListener successorListener();

    /** The disk that holds the engine. Blocks. */
    DiskSpaceMonitor.Disk engineDisk();

    /** The disk that holds the log. Blocks. */
    DiskSpaceMonitor.Disk logDisk();
  }
}
