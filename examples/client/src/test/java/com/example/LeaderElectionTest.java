package com.example;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.Candidate;
import io.mooring.client.MooringClient;
import io.mooring.client.Watch;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

@MooringTest
class LeaderElectionTest {

  @Test
  void aLeaderStandsAgainAfterAnExpiryAndHandsOverWhenItCloses(MooringCluster cluster)
      throws Exception {
    String url = cluster.clientUrls().get(0).toString();
    BlockingQueue<String> schedules = new LinkedBlockingQueue<>();
    try (MooringClient second = MooringClient.connect(url)) {
      second.watch(
          Watch.key("/schedule").withListing(),
          update -> update.events().forEach(it -> schedules.add(it.keyValue().value().toString())));
      Candidate firstCandidate;
      try (MooringClient first = MooringClient.connect(url)) {
        firstCandidate = LeaderElection.stand(first, "first");
        assertEquals("made by first", schedules.poll(60, SECONDS));
        cluster.advance(Duration.ofMinutes(1));
        assertEquals("made by first", schedules.poll(60, SECONDS));
        LeaderElection.stand(second, "second");
      }
      assertEquals("made by second", schedules.poll(60, SECONDS));
      firstCandidate.ended().get(60, SECONDS);
    }
  }
}
