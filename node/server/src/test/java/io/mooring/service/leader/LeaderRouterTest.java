package io.mooring.service.leader;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.eventloop.Loop;
import io.mooring.net.http.FakePeers;
import io.mooring.service.StatusOnly;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import org.junit.jupiter.api.Test;

class LeaderRouterTest {

  private static final long SELF = 1;
  private static final long SECOND_NS = 1_000_000_000;

  private final SimScheduler scheduler = new SimScheduler(1);
  private final Loop loop = scheduler.loop("client");
  private final StatusOnly consensus = new StatusOnly();
  private final LeaderRouter router = new LeaderRouter(consensus, new FakePeers(), SELF, SECOND_NS);
  private int localCalls;
  private int remoteCalls;

  /** This member is demoted during the call, and member 2 leads. */
  private Future<String> local() {
    localCalls++;
    consensus.leader = 2;
    return Future.failedFuture(EtcdError.LEADER_CHANGED.exception());
  }

  /** Member 2 also answers its first call with a demotion. */
  private Future<String> remote(LeaderClient client, long leaderId, long timeoutNs) {
    return ++remoteCalls == 1
        ? Future.failedFuture(EtcdError.LEADER_CHANGED.exception())
        : Future.succeededFuture("from " + leaderId);
  }

  private Future<String> result(Future<String> answer) {
    scheduler.advance(SECOND_NS);
    assertThat(answer.isComplete()).isTrue();
    return answer;
  }

  @Test
  void aCallIsRepeatedOnTheNextLeader() {
    Future<String> answer = router.call(loop, Long.MAX_VALUE, this::local, this::remote);
    assertThat(result(answer).result()).isEqualTo("from 2");
    assertThat(localCalls).isEqualTo(1);
    assertThat(remoteCalls).isEqualTo(2);
  }

  @Test
  void aClientOfADemotedLeaderGetsAnError() {
    Future<String> answer =
        router.callUnlessDemoted(loop, Long.MAX_VALUE, this::local, this::remote);
    assertThat(result(answer).cause())
        .isInstanceOfSatisfying(
            EtcdException.class,
            refusal -> assertThat(refusal.error()).isEqualTo(EtcdError.LEADER_CHANGED));
    assertThat(remoteCalls).isZero();
    // A client of a follower does not: the call is repeated on the next leader, as in etcd.
    answer = router.callUnlessDemoted(loop, Long.MAX_VALUE, this::local, this::remote);
    assertThat(result(answer).result()).isEqualTo("from 2");
    assertThat(remoteCalls).isEqualTo(2);
  }
}
