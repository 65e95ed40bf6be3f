package io.mooring.storage.memory;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.heap.ChangeWindow;
import io.mooring.api.storage.tree.TreeReader;
import java.util.concurrent.atomic.AtomicBoolean;

/** A read view of one root. It counts as a reader of the root's epoch until it is closed. */
final class MemorySnapshot extends MemoryReader implements Snapshot {

  private final MemoryEngine engine;
  private final Root root;
  private final AtomicBoolean closed = new AtomicBoolean();

  /** The caller must have entered the root's epoch. Closing the snapshot leaves it. */
  MemorySnapshot(MemoryEngine engine, Root root) {
    this.engine = engine;
    this.root = root;
  }

  @Override
  void checkOpen() {
    if (closed.getPlain()) {
      throw new EngineException(
          EngineException.Kind.CLOSED, "engine snapshot was used after close", null);
    }
    engine.checkOpen();
  }

  Root root() {
    return root;
  }

  @Override
  public EngineState state() {
    return root.state();
  }

  @Override
  MemoryEngine engine() {
    return engine;
  }

  @Override
  long newestMainRevision() {
    return root.state().revision();
  }

  @Override
  TreeReader<LinkedRow> live() {
    return root.live();
  }

  @Override
  TreeReader<LinkedRow> dead() {
    return root.dead();
  }

  @Override
  ChangeWindow<LinkedRow> history() {
    return root.history();
  }

  @Override
  TreeReader<byte[]> table(Table table) {
    return root.tables().get(table.id());
  }

  @Override
  public void close() {
    if (closed.compareAndSet(false, true)) {
      engine.leaveEpoch(root);
    }
  }
}
