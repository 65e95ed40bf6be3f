package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.testing.Covers;
import io.mooring.base.CheckFailedException;
import io.mooring.eventloop.Loop;
import io.mooring.machine.View;
import io.mooring.raft.core.Entry;
import io.mooring.simulated.SimScheduler;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AppliedViewSignalTest {

  private final SimScheduler sim = new SimScheduler(1);
  private final Loop loop = sim.loop("raft");
  private final List<Long> turns = new ArrayList<>();
  private final AppliedViewSignal signal = new AppliedViewSignal(loop, upTo(0), this::turn);

  private void turn() {
    turns.add(signal.view().appliedIndex());
  }

  private static View upTo(int index) {
    List<Entry> entries = new ArrayList<>();
    for (int i = 1; i <= index; i++) {
      entries.add(new Entry(i, 1, Entry.Kind.EMPTY, new byte[0]));
    }
    return new FakeMachine(new SimScheduler(1).loop("apply"), entries, 1).view();
  }

  @Test
  void wakesTheLoopOnceForSeveralViewsOfTheReplay() {
    signal.publish(upTo(1));
    signal.publish(upTo(2));
    sim.runReady();
    signal.publish(upTo(3));
    sim.runReady();
    assertThat(turns).containsExactly(2L, 3L);
  }

  @Test
  void doesNotWakeALoopThatDoesNotWait() {
    assertThat(signal.setWaitingAndCheck(false, 0)).isFalse();
    signal.publish(upTo(1));
    sim.runReady();
    assertThat(turns).isEmpty();
    assertThat(signal.view().appliedIndex()).isEqualTo(1);
  }

  @Test
  void aViewPublishedBeforeTheLoopWaitsIsNotMissed() {
    assertThat(signal.setWaitingAndCheck(false, 0)).isFalse();
    signal.publish(upTo(1));
    assertThat(signal.setWaitingAndCheck(true, 0)).isTrue();
    assertThat(signal.setWaitingAndCheck(true, 1)).isFalse();
    signal.publish(upTo(2));
    sim.runReady();
    assertThat(turns).containsExactly(2L);
  }

  @Test
  @Covers("R9")
  void refusesAFallingAppliedIndex() {
    signal.publish(upTo(2));
    assertThatThrownBy(() -> signal.publish(upTo(1)))
        .isInstanceOf(CheckFailedException.class)
        .hasMessageContaining("R9");
  }
}
