package io.mooring.bench.target;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.bench.target.ProcessUsage.ThreadUsage;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ThreadTimesTest {

  private static ThreadUsage worker(long pid, String name, long ms) {
    return new ThreadUsage(pid, name, 0, ms, 0);
  }

  @Test
  void findsTheBusiestThreadOfAnyMemberButNoCompiler() {
    ThreadTimes before =
        new ThreadTimes(Map.of(10L, worker(1, "raft", 9_000), 11L, worker(1, "apply", 50)));
    ThreadTimes after =
        new ThreadTimes(
            Map.of(
                10L, worker(1, "raft", 9_100),
                11L, worker(1, "apply", 450),
                12L, worker(1, "new", 300),
                13L, new ThreadUsage(1, "C2 CompilerThre", 5_000, 0, 0),
                20L, worker(2, "log", 200)));

    ThreadTimes used = after.since(before);

    assertThat(used.busiest()).hasValue(worker(1, "apply", 400));
    assertThat(used.share(worker(1, "apply", 400))).isEqualTo(0.5);
    assertThat(after.since(after).busiest()).isEmpty();
  }

  @Test
  void aThreadOfAPoolIsNoCeiling() {
    ThreadTimes used =
        new ThreadTimes(
            Map.of(
                10L,
                worker(1, "reader-0", 900),
                11L,
                worker(1, "vert.x-eventloo", 800),
                12L,
                worker(1, "raft-eventloop", 100)));
    assertThat(used.busiest()).hasValue(worker(1, "raft-eventloop", 100));
  }
}
