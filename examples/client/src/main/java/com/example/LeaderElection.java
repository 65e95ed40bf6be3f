package com.example;

import io.mooring.client.BlockingClient;
import io.mooring.client.Election;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import java.util.Set;

/** One of several copies is the scheduler. Start two, and stop the one that leads. */
public final class LeaderElection {

  /** The failures after which a candidate stands again. */
  private static final Set<Reason> PASSING =
      Set.of(Reason.SESSION_LOST, Reason.NOT_HELD, Reason.UNAVAILABLE, Reason.OUTCOME_UNKNOWN);

  public static void main(String[] endpoints) {
    MooringClient client = MooringClient.connect(endpoints);
    Runtime.getRuntime().addShutdownHook(new Thread(client::close));
    Election election = client.election("/elections/scheduler");
    election.observe(
        leader -> leader.ifPresent(it -> System.out.println("the leader is " + it.value())),
        error -> System.out.println("no longer observing: " + error.getMessage()));
    stand(client, "process " + ProcessHandle.current().pid());
  }

  /** Leads whenever it is this candidate's turn, until the client is closed. */
  static void stand(MooringClient client, String me) {
    Election election = client.election("/elections/scheduler");
    while (true) {
      try (Hold leadership = client.blocking().campaign(election, me)) {
        BlockingClient.await(leadership.execute(Put.of("/schedule", "made by " + me)));
        BlockingClient.await(leadership.ended());
      } catch (MooringException e) {
        if (e.reason() == Reason.CLOSED) return;
        if (!PASSING.contains(e.reason())) throw e;
      }
    }
  }
}
