package io.mooring.service.call;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.eventloop.Loop;
import io.mooring.service.StatusOnly;
import io.mooring.simulated.SimScheduler;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How long a stream that requires a leader survives without one. The clock is simulated. */
class LeaderWatchdogTest {

  private static final long ELECTION_TIMEOUT_NS = 1_000_000_000;

  private final SimScheduler sim = new SimScheduler(1);
  private final Loop loop = sim.loop("client");
  private final StatusOnly consensus = new StatusOnly();
  private final List<Object> failures = new ArrayList<>();

  /** In etcd the leader's crash goes unnoticed for one of them, and three checks span two more. */
  @Test
  void aStreamSurvivesThreeElectionTimeoutsAfterACrashOfTheLeader() {
    CallContext context = new CallContext(loop, CallContext.NO_DEADLINE, Credentials.NONE, true);
    loop.execute(() -> LeaderWatchdog.begin(context, replies(), consensus, ELECTION_TIMEOUT_NS));
    sim.advance(ELECTION_TIMEOUT_NS * 9 / 10);
    long lostNs = loop.nowNs();
    consensus.leader = 0;
    consensus.leaderlessNs = () -> loop.nowNs() - lostNs;

    sim.advance(3 * ELECTION_TIMEOUT_NS);
    assertThat(failures).isEmpty();
    sim.advance(ELECTION_TIMEOUT_NS);
    assertThat(failures).containsExactly(EtcdError.NO_LEADER);
  }

  @Test
  void aLagEndsAWatchButNoRenewals() {
    CallContext context = new CallContext(loop, CallContext.NO_DEADLINE, Credentials.NONE, true);
    consensus.lagNs = 8 * ELECTION_TIMEOUT_NS;
    loop.execute(
        () -> LeaderWatchdog.beginForRenewals(context, replies(), consensus, ELECTION_TIMEOUT_NS));
    sim.advance(10 * ELECTION_TIMEOUT_NS);
    assertThat(failures).isEmpty();

    consensus.lagNs = 0;
    loop.execute(() -> LeaderWatchdog.begin(context, replies(), consensus, ELECTION_TIMEOUT_NS));
    sim.runReady();
    consensus.lagNs = 8 * ELECTION_TIMEOUT_NS;
    sim.advance(4 * ELECTION_TIMEOUT_NS);
    assertThat(failures).containsExactly(EtcdError.NO_LEADER);
  }

  @Test
  void aLaggingMemberRejectsANewWatch() {
    CallContext context = new CallContext(loop, CallContext.NO_DEADLINE, Credentials.NONE, true);
    consensus.lagNs = 8 * ELECTION_TIMEOUT_NS;
    loop.execute(() -> LeaderWatchdog.begin(context, replies(), consensus, ELECTION_TIMEOUT_NS));
    sim.runReady();
    assertThat(failures).containsExactly(EtcdError.NO_LEADER);
  }

  private ReplyStream replies() {
    InvocationHandler recorder =
        (proxy, method, arguments) -> {
          if (method.getName().equals("fail")) {
            failures.add(arguments[0]);
          }
          return !failures.isEmpty(); // for isClosed
        };
    return (ReplyStream)
        Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {ReplyStream.class}, recorder);
  }
}
