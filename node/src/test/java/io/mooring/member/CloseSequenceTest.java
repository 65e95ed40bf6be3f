package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class CloseSequenceTest {

  private final List<String> done = new ArrayList<>();

  private Runnable fails(String text) {
    return () -> {
      done.add(text);
      throw new IllegalStateException(text);
    };
  }

  @Test
  void everyStepRunsAndEveryFailureIsReported() {
    CloseSequence closing =
        new CloseSequence()
            .then("a", () -> done.add("a"))
            .then("b", fails("b"))
            .then("c", () -> done.add("c"))
            .then("d", fails("d"))
            .then("e", () -> done.add("e"));
    assertThat(done).containsExactly("a", "b", "c", "d", "e");
    assertThatThrownBy(closing::throwIfFailed)
        .isInstanceOf(IllegalStateException.class)
        .hasMessage("b")
        .satisfies(first -> assertThat(first.getSuppressed()[0]).hasMessage("d"));
  }

  @Test
  void withoutFailuresNothingIsThrown() {
    new CloseSequence().then("a", () -> done.add("a")).throwIfFailed();
    assertThat(done).containsExactly("a");
  }
}
