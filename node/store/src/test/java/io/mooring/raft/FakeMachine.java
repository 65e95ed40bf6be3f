package io.mooring.raft;

import io.mooring.api.storage.EngineState;
import io.mooring.base.Check;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.Reply;
import io.mooring.eventloop.ReplyBatch;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.core.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A machine that only collects entries. Its outcomes have the index of the entry as revision, and
 * its engine makes the entries durable later, some at a time.
 */
final class FakeMachine implements Applier {

  final List<Entry> applied;
  StubEngine engine;
  private final Loop loop;
  private final SplittableRandom random;
  private final ReplyBatch replies = new ReplyBatch();
  private AppliedListener listener = view -> {};

  /** While true, entries wait and nothing is applied. */
  boolean stalled;

  /** While true, each view is reported twice, as it can happen with a busy apply thread. */
  boolean reportsTwice;

  private final List<CommittedBatch> waiting = new ArrayList<>();

  FakeMachine(Loop loop, List<Entry> durable, long seed) {
    this.loop = loop;
    this.random = new SplittableRandom(seed);
    this.applied = new ArrayList<>(durable);
    this.engine = new StubEngine(state());
  }

  FakeMachine listener(AppliedListener to) {
    listener = to;
    return this;
  }

  View view() {
    return View.of(engine);
  }

  /** The entries that survive a crash. */
  List<Entry> durable() {
    return List.copyOf(applied.subList(0, (int) engine.durableIndex));
  }

  /** Replaces the state by another one, which is durable. On the apply loop. */
  View replace(List<Entry> state) {
    Check.that(waiting.isEmpty(), "entries wait while a snapshot is installed (R24)");
    Check.that(state.size() > applied.size(), "old snapshot (R24)");
    applied.clear();
    applied.addAll(state);
    engine = new StubEngine(state());
    listener.onApplied(view());
    return view();
  }

  @Override
  public void apply(CommittedBatch batch) {
    Check.that(batch.entries().size() == batch.replies().size(), "one reply per entry");
    loop.execute(() -> {
      waiting.add(batch);
      if (!stalled) {
        applyWaiting();
      }
    });
  }

  void resume() {
    stalled = false;
    loop.execute(this::applyWaiting);
  }

  private void applyWaiting() {
    for (CommittedBatch batch : waiting) {
      for (int i = 0; i < batch.entries().size(); i++) {
        Entry entry = batch.entries().get(i);
        Check.that(
            entry.index() == applied.size() + 1, "applied out of order (R26)", entry.index());
        applied.add(entry);
        Reply<Outcome> reply = batch.replies().get(i);
        if (reply != null) {
          replies.succeed(reply, Outcome.done(entry.index()));
        }
      }
    }
    if (waiting.isEmpty()) {
      return;
    }
    waiting.clear();
    engine.state = state();
    if (random.nextInt(4) == 0) {
      long durable = engine.durableIndex;
      engine.durableIndex = durable + random.nextLong(applied.size() - durable + 1);
    }
    listener.onApplied(view());
    if (reportsTwice) {
      loop.execute(() -> listener.onApplied(view()));
    }
    replies.flush();
  }

  private EngineState state() {
    long term = applied.isEmpty() ? 0 : applied.get(applied.size() - 1).term();
    return new EngineState(applied.size(), term, applied.size() + 1, -1, 0, 0);
  }
}
