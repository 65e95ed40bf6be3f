package io.mooring.client.internal;

import io.mooring.client.MooringException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A call or a stream, for which the {@link Transport} finds a connection and a token before a
 * deadline. Once it is submitted, only the event loop touches it.
 */
abstract class Operation {

  final Rpc<?, ?> rpc;

  /** 0 for the client's. */
  long timeoutNs;

  long deadlineNs;

  /** The only member to ask, or null for any. */
  @Nullable String target;

  @Nullable Failure lastFailure;
  long maxBackoffNs = Long.MAX_VALUE;
  int failures;
  boolean done;
  private @Nullable Transport transport;

  Operation(Rpc<?, ?> rpc) {
    this.rpc = rpc;
  }

  void bind(Transport owner) {
    transport = owner;
    deadlineNs = System.nanoTime() + (timeoutNs == 0 ? owner.settings.timeoutNs : timeoutNs);
  }

  Transport transport() {
    return Objects.requireNonNull(transport);
  }

  /** Makes an attempt. */
  abstract void start(Connection connection, String token);

  /** Called when the next attempt must wait, for a connection, a token or a backoff. */
  void onWaiting() {}

  /** Ends the operation. */
  abstract void fail(MooringException error);

  /** Returns when the operation next needs {@link #onDue}: at the latest, at its deadline. */
  long dueNs() {
    return deadlineNs;
  }

  /** Called at a time before the deadline that {@link #dueNs} has asked for. */
  void onDue(long nowNs) {}

  /** Called when the client has changed to another connection. */
  void onConnected(Connection connection) {}
}
