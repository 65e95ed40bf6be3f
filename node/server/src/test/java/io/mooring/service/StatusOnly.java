package io.mooring.service;

import io.mooring.api.internalpb.Command;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.FakeConsensus;
import io.mooring.raft.RaftStatus;
import io.vertx.core.Future;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * A consensus for classes that only look at the leader, the log position and the local state.
 * Anything else fails the test.
 */
public final class StatusOnly implements FakeConsensus {

  public long leader = 1;
  public long lastIndex;
  public long lagNs;

  /** For how long the leader is missing while there is none. */
  public LongSupplier leaderlessNs = () -> Long.MAX_VALUE;

  private final Supplier<View> view;

  public StatusOnly() {
    this(() -> {
      throw new AssertionError("nothing is read here");
    });
  }

  public StatusOnly(Supplier<View> view) {
    this.view = view;
  }

  @Override
  public RaftStatus status() {
    return new RaftStatus(1, leader, lastIndex, lastIndex, lastIndex, 0);
  }

  @Override
  public long leaderlessNs() {
    return leader == 0 ? leaderlessNs.getAsLong() : 0;
  }

  @Override
  public long stateAgeNs() {
    return leaderlessNs();
  }

  @Override
  public long lagNs() {
    return lagNs;
  }

  @Override
  public View view() {
    return view.get();
  }

  @Override
  public Future<Outcome> propose(Loop loop, Command command, long deadlineNs) {
    throw new AssertionError("nothing is proposed here");
  }

  @Override
  public boolean isBacklogged() {
    return false;
  }

  @Override
  public Future<View> linearizable(Loop loop, long deadlineNs) {
    throw new AssertionError("no read is linearizable here");
  }
}
