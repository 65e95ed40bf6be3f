package io.mooring.replica;

import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.DiskSpace;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.base.Dangers;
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
 * What a replica runs on: real threads and files, or simulated ones.
 *
 * @param comparisonRecords what the comparison of states remembers across a restart
 * @param dangers takes the warnings for operators
 * @param fatal ends the member when one of its parts has failed
 */
public record Environment(
    Threads threads,
    Clock clock,
    Memory memory,
    Storage storage,
    StateComparison.Store comparisonRecords,
    Dangers dangers,
    FatalHandler fatal) {

  /** The job of a loop that no verticle owns. Tasks may block on all, except on {@link #PEER}. */
  public enum Role {
    /** Writes and syncs the log. */
    LOG,
    /** Prepares segments of the log, and measures the disks. */
    FILES,
    /** Runs the state machine. */
    APPLY,
    /** Runs large deletes. */
    DELETE,
    /** Prepares snapshots for other members, and loads theirs. */
    TRANSFER,
    /** Verifies the store. */
    VERIFY,
    /** The event loop for requests between members. */
    PEER
  }

  /**
   * The threads that no verticle owns.
   *
   * @param rangeReaders read the ranges of outgoing snapshots; never refuse a task
   */
  public record Threads(
      Function<Role, Loop> loops,
      Executor prefetch,
      Executor rangeReaders,
      ReaderPool.Reporting readers) {

    Loop loop(Role role) {
      return loops.apply(role);
    }
  }

  /**
   * The member's heap.
   *
   * @param revisionBytes what the changes of one revision may take
   * @param unlentRevisionBytes what clients have left of that, see {@link ClusterCapacity}
   */
  public record Memory(MemoryLedger ledger, long revisionBytes, LongSupplier unlentRevisionBytes) {}

  /** The log and the engine, which are open and fit each other, and the disks that hold them. */
  public interface Storage {

    /** The engine at the start; a snapshot or a defragmentation replaces it. */
    MvccEngine engine();

    /** The log. It belongs to the log thread once the replica has joined its cluster. */
    SegmentLog log();

    /** The pins of the engine, and of all its successors. */
    PinRegistry pins();

    /** The cluster that a new member joins; null if its own data names the members. */
    @Nullable Configuration joining();

    /** The directories of the engine and of its successors. */
    EngineDirectories engineDirectories();

    /** Measures the free space for a successor of the engine. */
    default StandbySpace.Disk standbyDisk() {
      return engineDirectories()::freeBytes;
    }

    /** Opens another engine of the same kind in an empty directory, for so much data. Blocks. */
    MvccEngine openEngine(Path empty, EngineListener listener, long storeBytes);

    /** Gets the events of such an engine while it is the live one. */
    EngineListener successorListener();

    /** The disk that holds the engine. Blocks. */
    DiskSpace.Disk engineDisk();

    /** The disk that holds the log. Blocks. */
    DiskSpace.Disk logDisk();
  }
}
