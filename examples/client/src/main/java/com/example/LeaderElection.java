package com.example;

import io.mooring.client.Candidate;
import io.mooring.client.Election;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;

/** One of several copies is the scheduler. Start two, and stop the one that leads. */
public final class LeaderElection {

  public static void main(String[] endpoints) {
    MooringClient client = MooringClient.connect(endpoints);
    Election election = client.election("/elections/scheduler");
    election.observe(
        leader -> leader.ifPresent(it -> System.out.println("the leader is " + it.value())),
        error -> System.out.println("no longer observing: " + error.getMessage()));
    Candidate candidate = stand(client, "process " + ProcessHandle.current().pid());
    Runnable resign =
        () -> {
          candidate.close();
          client.close();
        };
    Runtime.getRuntime().addShutdownHook(new Thread(resign));
    candidate.ended().join();
  }

  /** Leads whenever it is this candidate's turn, until it is closed. */
  static Candidate stand(MooringClient client, String me) {
    Election election = client.election("/elections/scheduler");
    return election.whileLeading(
        me,
        leadership -> {
          client.blocking().execute(leadership, Put.of("/schedule", "made by " + me));
          leadership.ended().get(); // returning would resign
        });
  }
}
