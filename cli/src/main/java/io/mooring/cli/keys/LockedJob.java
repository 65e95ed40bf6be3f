package io.mooring.cli.keys;

import io.mooring.api.os.ProcessTree;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A way to run the command of {@code mooring lock}, and to learn of the signals meant for it. */
interface LockedJob extends AutoCloseable {

  /** The variable that holds the lock's key. Its value identifies the command's descendants. */
  String KEY_VARIABLE = "ETCD_LOCK_KEY";

  /** Receives signals, on any thread. */
  interface SignalListener {

    /**
     * Reports a signal, such as {@code TERM}.
     *
     * @param forward whether the command has yet to receive it
     */
    void onSignal(String name, boolean forward);
  }

  /**
   * A command that has been started.
   *
   * @param exitCode completes when the command itself has exited
   */
  record Started(ProcessTree processes, CompletableFuture<Integer> exitCode) {}

  /** Starts the command with additional environment variables. */
  CompletableFuture<Started> start(List<String> command, Map<String, String> variables);

  /** Cancels a {@link #start} that has not succeeded, and kills whatever it has started. */
  default void abort() {}

  /** Frees resources. */
  @Override
  default void close() {}
}
