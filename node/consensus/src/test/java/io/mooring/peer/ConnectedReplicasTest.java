package io.mooring.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.api.internalpb.ReplicaStatus.State;
import io.mooring.simulated.SimScheduler;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ConnectedReplicasTest {
  private final SimScheduler scheduler = new SimScheduler(1);
  private final SimScheduler.SimLoop loop = scheduler.loop("raft");
  private final Set<Long> responsive = new HashSet<>();
  private final ConnectedReplicas replicas =
      new ConnectedReplicas(loop, 500_000_000, responsive::contains);

  /** Replicas that share their settings have the same name, and advertise their load balancer. */
  @Test
  void onlyAReplicaThatStartsServingLaterReplacesALostOne() {
    ping(1, State.SERVING);
    ping(2, State.SERVING);
    responsive.remove(1L);

    ping(2, State.SERVING);
    ping(3, State.STARTING);
    assertThat(replicas.list())
        .extracting(ReplicaStatus::getState)
        .containsExactly(State.LOST, State.SERVING, State.STARTING);

    ping(3, State.SERVING);
    assertThat(replicas.list()).extracting(ReplicaStatus::getId).containsExactly(2L, 3L);
  }

  private void ping(long id, State state) {
    responsive.add(id);
    ReplicaStatus.Builder status =
        ReplicaStatus.newBuilder().setName("default").addClientUrls("http://registry:2379");
    loop.execute(() -> replicas.onPing(status.setId(id).setState(state).build()));
    scheduler.runReady();
  }
}
