package io.mooring.api.storage.tck;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** The conformance kit's test fixture, which opens and restarts the engine under test. */
public abstract class TckBase {

  @TempDir Path scratch;

  /** The pin registry of the engine under test. */
  protected final PinRegistry pins = new PinRegistry();

  /** Highest durable index that the listener has received. */
  protected final AtomicLong reportedDurable = new AtomicLong();

  private final AtomicReference<EngineException> reportedFailure = new AtomicReference<>();
  private final List<MvccEngine> opened = new ArrayList<>();
  private Path directory;
  private int directoryCount;

  /** The store under test. */
  protected TckStore store;

  /** Returns the provider of the engine under test. */
  protected abstract EngineProvider provider();

  /**
   * Stops an engine as a crash would. By default, this copies the engine's files and then closes
   * it. Override this method if the engine has a background thread that may write during the copy.
   *
   * @return a directory that contains only what was on disk
   */
  protected Path crash(MvccEngine engine, Path engineDirectory, Path target) throws IOException {
    try (Stream<Path> files = Files.walk(engineDirectory)) {
      for (Path file : (Iterable<Path>) files::iterator) {
        Path copy = target.resolve(engineDirectory.relativize(file).toString());
        if (Files.isDirectory(file)) {
          Files.createDirectories(copy);
        } else {
          Files.copy(file, copy);
        }
      }
    }
    engine.close();
    return target;
  }

  @BeforeEach
  void openEmptyStore() throws IOException {
    directory = newDirectory();
    store = new TckStore(open(directory), new ReferenceModel());
  }

  @AfterEach
  void closeAll() {
    opened.forEach(MvccEngine::close);
    assertThat(reportedFailure.get()).as("fault reported to the listener").isNull();
  }

  /** Returns the engine of {@link #store}. */
  protected final MvccEngine engine() {
    return store.engine();
  }

  /** Creates an empty directory. */
  protected final Path newDirectory() throws IOException {
    return Files.createDirectories(scratch.resolve("engine-" + directoryCount++));
  }

  /** Opens the engine under test. */
  protected final MvccEngine open(Path where) {
    MvccEngine engine = provider().open(EngineConfig.of(where, new Listener(), pins));
    opened.add(engine);
    return engine;
  }

  /** Closes the engine cleanly and reopens it. */
  protected final void reopen() {
    engine().close();
    reportedDurable.set(0);
    store.reopened(open(directory));
  }

  /** Crashes the engine, reopens what remains, and truncates the model to the same commit. */
  protected final void crashAndReopen() {
    try {
      directory = crash(engine(), directory, newDirectory());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    reportedDurable.set(0);
    store.reopened(open(directory));
  }

  /** Starts over with an empty store. */
  protected final void reopenEmpty() throws IOException {
    engine().close();
    openEmptyStore();
  }

  /** Waits until the engine has reclaimed everything below a revision. */
  protected final void reclaimTo(long revision) {
    long deadlineNs = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (engine().reclaimedRevision() < revision) {
      if (!engine().maintain()) {
        LockSupport.parkNanos(100_000); // the engine's background thread does the rest
      }
      assertThat(System.nanoTime() - deadlineNs)
          .as("nanoseconds late in reclaiming below %d", revision)
          .isNegative();
    }
  }

  /** Runs all maintenance that is currently possible. */
  protected final void maintainAll() {
    for (int i = 0; i < 1_000 && engine().maintain(); i++) {}
  }

  private final class Listener implements EngineListener {
    @Override
    public void durable(long appliedIndex) {
      reportedDurable.accumulateAndGet(appliedIndex, Math::max);
    }

    @Override
    public void failed(EngineException cause) {
      reportedFailure.set(cause);
    }
  }
}
