package io.mooring.it.registry.table;

import io.mooring.client.BlockingClient;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.it.registry.table.Answer.Outcome;
import io.mooring.testkit.ClusterMember;
import java.util.concurrent.CompletableFuture;

/**
 * A call of the Java client.
 *
 * @param method as in {@code Registry.register}
 */
record JavaCall(String method, Body body) implements Call {

  interface Body {
    CompletableFuture<?> start(MooringClient client, Trial trial, int number);
  }

  /** What the call returns is kept in the trial, for the next call and to be closed. */
  @Override
  public Answer make(Trial trial, ClusterMember member, int number) {
    try {
      Object result = BlockingClient.await(body.start(trial.site.client(member), trial, number));
      if (result != null) {
        trial.keep(result);
      }
      return new Answer(Outcome.DONE, String.valueOf(result));
    } catch (MooringException e) {
      boolean absent = e.reason() == MooringException.Reason.NOT_FOUND;
      return new Answer(absent ? Outcome.DECLINED : Outcome.FAILED, e.toString());
    }
  }

  @Override
  public String toString() {
    return method;
  }
}
