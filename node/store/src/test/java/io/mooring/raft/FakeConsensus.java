package io.mooring.raft;

import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.raft.core.LagLimit;
import io.vertx.core.Future;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A base for test doubles, with the simplest valid form of the methods that few tests need. */
public interface FakeConsensus extends Consensus {

  @Override
  default Future<Outcome> propose(Loop loop, Command command, long deadlineNs, ClientWrite write) {
    return propose(loop, command, deadlineNs);
  }

  @Override
  default Future<Outcome> propose(
      Loop loop, Command command, long deadlineNs, @Nullable ClientWrite write, LagLimit lagLimit) {
    return Future.failedFuture(new StaleViewException());
  }

  @Override
  default Future<List<byte[]>> unappliedCommands(Loop loop, long deadlineNs) {
    return linearizable(loop, deadlineNs).map(List.of());
  }

  @Override
  default Future<@Nullable List<byte[]>> unappliedCommands(Loop loop, long followerId, long term) {
    return Future.succeededFuture(null);
  }

  @Override
  default long leaderlessNs() {
    return status().leaderId() == 0 ? Long.MAX_VALUE : 0;
  }

  @Override
  default long stateAgeNs() {
    return leaderlessNs();
  }

  @Override
  default long lagNs() {
    return 0;
  }
}
