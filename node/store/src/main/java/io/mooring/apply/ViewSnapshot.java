package io.mooring.apply;

import io.mooring.api.storage.Snapshot;
import io.mooring.machine.View;

/**
 * A view and an engine snapshot of the same state. The receiver must close it.
 *
 * @param view the revision and the in-memory tables
 * @param snapshot the keys; for use by one thread at a time
 */
public record ViewSnapshot(View view, Snapshot snapshot) implements AutoCloseable {

  @Override
  public void close() {
    snapshot.close();
  }
}
