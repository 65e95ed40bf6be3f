package io.mooring.client.internal;

import io.mooring.client.MooringException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A call or stream that needs a connection and a token, which the {@link Transport} must obtain
 * before the operation's deadline. Once submitted, it is confined to the event loop.
 */
abstract class Operation {

  final Rpc<?, ?> rpc;

  /** 0 to use the client's timeout. */
  long timeoutNs;

  long deadlineNs;

  /** The only member to contact, or null for any member. */
  @Nullable String target;

  @Nullable AttemptFailure lastFailure;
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

  /** Starts an attempt. */
  abstract void start(Connection connection, String token);

  /** Called when the next attempt has to wait for a connection, a token or a backoff. */
  void onWaiting() {}

  /** Ends the operation with an error. */
  abstract void fail(MooringException error);

  /**
   * Returns when the operation next needs attention through {@link #onDue}, which is no later than
   * its deadline.
   */
  long dueNs() {
    return deadlineNs;
  }

  /** Called at the time returned by {@link #dueNs}, if that is before the deadline. */
  void onDue(long nowNs) {}

  /** Called when the client has switched to a new connection. */
  void onConnected(Connection connection) {}
}
