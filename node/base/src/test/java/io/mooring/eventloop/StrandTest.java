package io.mooring.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class StrandTest {

  private final CompletableFuture<Throwable> fatal = new CompletableFuture<>();
  private final ThreadLoop home = new ThreadLoop("home", (name, cause) -> fatal.complete(cause));
  private final Strand strand = new Strand(home);

  /** Confined to the strand. */
  private final List<String> runs = new ArrayList<>();

  @AfterEach
  void close() {
    home.close();
  }

  private Runnable task(String name) {
    return () -> runs.add(name + (home.isCurrent() ? " at home" : " on the caller"));
  }

  private List<String> awaitRuns() throws Exception {
    CompletableFuture<List<String>> all = new CompletableFuture<>();
    strand.execute(() -> all.complete(List.copyOf(runs)));
    return all.get(30, TimeUnit.SECONDS);
  }

  @Test
  void anIdleStrandRunsAShortTaskOnTheCaller() {
    strand.callerRuns().execute(() -> runs.add("current: " + strand.isCurrent()));
    assertThat(runs).containsExactly("current: true");
    assertThat(strand.isCurrent()).isFalse();
  }

  @Test
  void aShortTaskNeverOvertakesOrBlocks() throws Exception {
    CompletableFuture<Void> release = new CompletableFuture<>();
    strand.execute(release::join);
    strand.execute(task("first"));
    strand.callerRuns().execute(task("second"));
    release.complete(null);
    assertThat(awaitRuns()).containsExactly("first at home", "second at home");
  }

  @Test
  void theCallerLeavesLongTasksToTheHomeLoop() throws Exception {
    strand
        .callerRuns()
        .execute(() -> {
          strand.callerRuns().execute(task("short"));
          strand.execute(task("long"));
          task("outer").run();
        });
    assertThat(awaitRuns())
        .containsExactly("outer on the caller", "short on the caller", "long at home");
  }

  @Test
  void theCallerRunsOnlyAFewTasks() throws Exception {
    strand
        .callerRuns()
        .execute(() -> IntStream.range(0, 50).forEach(i -> strand.callerRuns().execute(task("x"))));
    assertThat(awaitRuns()).hasSize(50).filteredOn("x at home"::equals).hasSizeGreaterThan(40);
  }

  @Test
  void aTimerThatWaitsForTheStrandCanBeCanceled() throws Exception {
    strand
        .callerRuns()
        .execute(() -> {
          Loop.Timer canceled = strand.timer(0, task("canceled"));
          strand.timer(0, task("kept"));
          CompletableFuture<Void> fired = new CompletableFuture<>();
          home.timer(1, () -> fired.complete(null));
          fired.join();
          canceled.cancel();
        });
    assertThat(awaitRuns()).containsExactly("kept at home");
  }

  @Test
  void aFailureOnTheCallerIsFatalForTheHomeLoop() throws Exception {
    RuntimeException bug = new IllegalStateException();
    strand
        .callerRuns()
        .execute(() -> {
          throw bug;
        });
    strand.callerRuns().execute(task("later"));
    assertThat(fatal.get(30, TimeUnit.SECONDS)).isSameAs(bug);
    assertThat(runs).isEmpty();
  }

  @Test
  void tasksFromManyThreadsRunOneAtATimeAndInOrder() throws Exception {
    int threads = 4;
    int tasks = 20_000;
    int[] next = new int[threads];
    int[] total = new int[1];
    CountDownLatch submitted = new CountDownLatch(threads);
    for (int t = 0; t < threads; t++) {
      int thread = t;
      Runnable submit =
          () -> {
            for (int i = 0; i < tasks; i++) {
              int number = i;
              (i % 100 == 0 ? strand : strand.callerRuns())
                  .execute(() -> total[0] += next[thread]++ == number ? 1 : 0);
            }
            submitted.countDown();
          };
      new Thread(submit).start();
    }
    assertThat(submitted.await(30, TimeUnit.SECONDS)).isTrue();
    awaitRuns();
    assertThat(total[0]).isEqualTo(threads * tasks);
  }
}
