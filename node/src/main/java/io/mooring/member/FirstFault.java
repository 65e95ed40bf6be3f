package io.mooring.member;

import io.mooring.base.StartException;
import io.mooring.eventloop.FatalHandler;
import io.vertx.core.Future;
import io.vertx.core.Promise;

/**
 * Passes the fatal faults of a member on to its host, and ends the waits of its start and stop: the
 * part that has failed will never answer. Any thread.
 */
final class FirstFault implements FatalHandler {

  private final FatalHandler host;
  private final Promise<Void> fault = Promise.promise();

  FirstFault(FatalHandler host) {
    this.host = host;
  }

  @Override
  public void fatal(String where, Throwable cause) {
    try {
      host.fatal(where, cause); // first, since the server exits here
    } finally {
      fault.tryFail(new StartException(FatalReason.of(where, cause).text()));
    }
  }

  boolean happened() {
    return fault.future().isComplete();
  }

  /** Returns a future with the same result, which fails early if the member does. */
  <T> Future<T> or(Future<T> step) {
    Promise<T> first = Promise.promise();
    step.onComplete(first::tryComplete, first::tryFail);
    fault.future().onFailure(first::tryFail);
    return first.future();
  }
}
