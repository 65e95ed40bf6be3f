package io.mooring.machine;

import io.mooring.api.internalpb.Command;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.WriteBatch;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.storage.memory.MemoryEngineProvider;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A machine on a real engine, without a log and without threads. Tests apply commands to it. */
final class MachineFixture implements AutoCloseable {

  final PinRegistry pins = new PinRegistry();
  final MvccEngine engine;
  final RecordedEffects effects = new RecordedEffects();
  Machine machine;
  long term = 1;
  Supplier<InlineReadBudget> budget = InlineReadBudget::unlimited;

  private @Nullable WriteBatch batch;

  MachineFixture(Path directory) {
    this(directory, new MemoryEngineProvider());
  }

  MachineFixture(Path directory, EngineProvider provider) {
    engine =
        provider.open(EngineConfig.of(directory, MachineFixture::failed, pins).withSyncs(false));
    machine = Machine.restore(engine);
  }

  /** Applies a command in a commit of its own. */
  Outcome apply(Command command) {
    Outcome outcome = applyInOpenBatch(command);
    commit();
    return outcome;
  }

  /** Applies a command in the open commit. */
  Outcome applyInOpenBatch(Command command) {
    WriteBatch open = batch;
    if (open == null) {
      open = engine.begin();
      batch = open;
    }
    return machine.apply(open, machine.appliedIndex() + 1, term, command, effects, budget.get());
  }

  /** Commits all commands applied since the last commit. */
  void commit() {
    WriteBatch open = batch;
    if (open != null) {
      machine.commit(open);
      batch = null;
    }
  }

  View view() {
    return machine.view(engine);
  }

  /** Restores the machine from the engine. */
  void restart() {
    commit();
    machine = Machine.restore(engine);
  }

  @Override
  public void close() {
    engine.close();
  }

  private static void failed(EngineException cause) {
    throw new AssertionError(cause);
  }
}
