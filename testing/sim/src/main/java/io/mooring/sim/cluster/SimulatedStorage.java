package io.mooring.sim.cluster;

import io.mooring.admission.DiskSpace;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.damage.Dispute;
import io.mooring.damage.StateComparison;
import io.mooring.log.SegmentLog;
import io.mooring.raft.core.Configuration;
import io.mooring.replica.Environment;
import io.mooring.snapshot.EngineDirectories;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A process's open files, on the simulated disks of its {@link Member}. */
record SimulatedStorage(
    Incarnation life, MvccEngine engine, SegmentLog log, EngineListener successorListener)
    implements Environment.Storage, StateComparison.Store {

  @Override
  public PinRegistry pins() {
    return life.pins;
  }

  @Override
  public @Nullable Configuration joining() {
    return life.member.joining;
  }

  @Override
  public EngineDirectories engineDirectories() {
    return life.member.engines;
  }

  @Override
  public MvccEngine openEngine(Path empty, EngineListener listener, long storeBytes) {
    return life.member.engines.open(empty, listener, life.pins);
  }

  @Override
  public DiskSpace.Disk engineDisk() {
    return life.capacity.engineDisk();
  }

  /** Returns an unknown size, because the Raft log itself reports when it runs out of space. */
  @Override
  public DiskSpace.Disk logDisk() {
    return SimulatedCapacity.UNKNOWN_DISK;
  }

  @Override
  public boolean isInherited() {
    return life.member.engines.isInherited();
  }

  @Override
  public void confirm(long index) {
    life.world.count("state confirmed");
    life.world.damage.confirmed(life.member.id);
    life.member.engines.confirm(index);
  }

  @Override
  public Dispute storedDispute() {
    return life.member.engines.dispute;
  }

  @Override
  public void store(Dispute dispute) {
    life.member.engines.dispute = dispute;
  }
}
