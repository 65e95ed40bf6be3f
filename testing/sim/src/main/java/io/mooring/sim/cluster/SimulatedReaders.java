package io.mooring.sim.cluster;

import io.mooring.api.storage.MvccEngine;
import io.mooring.eventloop.Loop;
import io.mooring.read.ReaderPool;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;

/** A simulated member's reader pool: a single loop whose queue is randomly full. */
final class SimulatedReaders implements ReaderPool.Reporting {

  private final Loop loop;
  private final RandomGenerator random;
  private BiConsumer<MvccEngine, Throwable> failureHandler = (engine, cause) -> {};

  SimulatedReaders(Loop loop, RandomGenerator random) {
    this.loop = loop;
    this.random = random;
  }

  @Override
  public boolean offer(Runnable task) {
    if (random.nextInt(16) == 0) {
      return false;
    }
    loop.execute(task);
    return true;
  }

  @Override
  public void reportFailuresTo(BiConsumer<MvccEngine, Throwable> receiver) {
    failureHandler = receiver;
  }

  @Override
  public void reportFailure(MvccEngine engine, Throwable cause) {
    failureHandler.accept(engine, cause);
  }
}
