package io.mooring.sim.cluster;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.damage.HashMismatch;
import io.mooring.damage.StateComparison;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.Configuration;
import io.mooring.snapshot.EngineDirectories;
import io.mooring.store.Environment;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A process's open files, on the simulated disks of its {@link SimulatedMember}. */
record SimulatedStorage(
    Incarnation incarnation, MvccEngine engine, SegmentLog log, EngineListener successorListener)
    implements Environment.Storage, StateComparison.StoreMetadata {

  @Override
  public PinRegistry pins() {
    return incarnation.pins;
  }

  @Override
  public @Nullable Configuration joining() {
    return incarnation.member.joinConfiguration;
  }

  @Override
  public EngineDirectories engineDirectories() {
    return incarnation.member.engines;
  }

  @Override
  public MvccEngine openEngine(Path empty, EngineListener listener, long storeBytes) {
    return incarnation.member.engines.open(empty, listener, incarnation.pins);
  }

  @Override
  public DiskSpaceMonitor.Disk engineDisk() {
    return incarnation.capacity.engineDisk();
  }

  /** Returns an unknown size, because the Raft log itself reports when it runs out of space. */
  @Override
  public DiskSpaceMonitor.Disk logDisk() {
    return SimulatedCapacity.UNKNOWN_DISK;
  }

  @Override
  public boolean isInherited() {
    return incarnation.member.engines.hasUnconfirmedSnapshot();
  }

  @Override
  public void confirm(long index) {
    incarnation.world.count("state confirmed");
    incarnation.world.corruption.onConfirmed(incarnation.member.id);
    incarnation.member.engines.confirm(index);
  }

  @Override
  public HashMismatch storedHashMismatch() {
    return incarnation.member.engines.hashMismatch;
  }

  @Override
  public void store(HashMismatch hashMismatch) {
    incarnation.member.engines.hashMismatch = hashMismatch;
  }
}
