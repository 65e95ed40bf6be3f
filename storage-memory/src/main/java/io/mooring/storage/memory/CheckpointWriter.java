package io.mooring.storage.memory;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import io.mooring.api.storage.EngineListener;
import io.mooring.api.util.Threads;
import java.io.IOException;
import java.nio.file.FileSystemException;
import org.jspecify.annotations.Nullable;

/**
 * Writes checkpoints on a dedicated thread, one at a time and always from the newest root. A commit
 * requests a checkpoint when the Raft log has grown long, and {@code sync} also requests one.
 *
 * <p>The first failure is permanent. The disk's contents are unknown after a failed fsync, so the
 * writer reports the failure to the engine and never retries.
 */
final class CheckpointWriter {

  /** The applied index and {@link Root#committedBytes} as of the newest complete file. */
  record Durable(long appliedIndex, long committedBytes) {}

  private final MemoryEngine engine;
  private final CheckpointFiles files;
  private final EngineListener listener;
  private final Thread thread;
  private final Object lock = new Object();

  // Guarded by lock; volatile fields are also read without it.
  private long requestedIndex;
  private boolean stopping;
  private volatile Durable durable = new Durable(0, 0);

  /** Applied index of the second-newest file, or 0 until there is one. */
  private volatile long fallbackIndex;

  private volatile @Nullable EngineException failure;
  private volatile boolean busy;

  CheckpointWriter(MemoryEngine engine, CheckpointFiles files, EngineListener listener) {
    this.engine = engine;
    this.files = files;
    this.listener = listener;
    thread = Threads.daemon("mooring-memory-snapshot", this::run);
  }

  /**
   * Starts the thread.
   *
   * @param opened the position of the file from which the engine was loaded
   */
  void start(Durable opened) {
    durable = opened;
    thread.start();
  }

  Durable durable() {
    return durable;
  }

  /**
   * Returns the applied index of the second-newest file, which is the fallback if the newest is
   * corrupt.
   */
  long fallbackIndex() {
    return fallbackIndex;
  }

  @Nullable EngineException failure() {
    return failure;
  }

  /** Whether a checkpoint has been requested or is being written. */
  boolean isBusy() {
    return busy;
  }

  /** Requests a checkpoint with at least this applied index. */
  void request(long appliedIndex) {
    synchronized (lock) {
      if (appliedIndex > requestedIndex) {
        requestedIndex = appliedIndex;
        busy = true;
        lock.notifyAll();
      }
    }
  }

  /**
   * Blocks until there is a checkpoint with at least this applied index. Throws the writer's
   * failure, if any.
   */
  void await(long appliedIndex) {
    boolean interrupted = false;
    synchronized (lock) {
      while (durable.appliedIndex < appliedIndex && failure == null && !stopping) {
        try {
          lock.wait();
        } catch (InterruptedException e) {
          interrupted = true; // an interrupt must not abort the apply thread here
        }
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    EngineException fault = failure;
    if (fault != null) {
      throw fault;
    }
  }

  /** Stops the thread once it has finished the current file. */
  void stop() {
    synchronized (lock) {
      stopping = true;
      lock.notifyAll();
    }
    Threads.joinUninterruptibly(thread);
  }

  private void run() {
    try {
      while (awaitWork()) {
        writeCheckpoint();
      }
    } catch (EngineException e) {
      fail(e);
    } catch (IOException e) {
      // For some I/O exceptions the message is just a file name, and only the class says what
      // happened.
      boolean withoutReason =
          e instanceof FileSystemException fileError && fileError.getReason() == null;
      String reason = withoutReason ? e.toString() : e.getMessage();
      fail(
          new EngineException(
              Kind.IO, "cannot write a snapshot file in " + files.directory() + ": " + reason, e));
    } catch (Throwable e) { // every failure must be reported before the thread exits
      fail(new EngineException(Kind.IO, "snapshot writer failed: " + e, e));
    }
  }

  private boolean awaitWork() throws InterruptedException {
    synchronized (lock) {
      while (!stopping && requestedIndex <= durable.appliedIndex) {
        busy = false;
        lock.wait();
      }
      return !stopping;
    }
  }

  private void writeCheckpoint() throws IOException {
    long startNs = System.nanoTime();
    Durable written;
    try (MemorySnapshot snapshot = engine.openSnapshot()) {
      files.write(snapshot);
      written = new Durable(snapshot.state().appliedIndex(), snapshot.root().committedBytes());
    }
    synchronized (lock) {
      fallbackIndex = durable.appliedIndex;
      durable = written;
      lock.notifyAll();
    }
    listener.wrote(System.nanoTime() - startNs);
    listener.durable(written.appliedIndex);
  }

  /**
   * Reports an engine failure, unless one has already been reported. May be called on any thread.
   */
  void fail(EngineException cause) {
    synchronized (lock) {
      if (failure != null) {
        return;
      }
      failure = cause;
      busy = false;
      lock.notifyAll();
    }
    listener.failed(cause);
  }
}
