package io.mooring.bench.target;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.bench.target.ProcessUsage.OfThread;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ThreadTimesTest {

  private static OfThread worker(String name, long ms) {
    return new OfThread(name, 0, ms, 0);
  }

  @Test
  void findsTheBusiestThreadOfAnyMemberButNoCompiler() {
    ThreadTimes before =
        new ThreadTimes(Map.of(1L, Map.of(10L, worker("raft", 9_000), 11L, worker("apply", 50))));
    Map<Long, OfThread> leader =
        Map.of(
            10L, worker("raft", 9_100),
            11L, worker("apply", 450),
            12L, worker("new", 300),
            13L, new OfThread("C2 CompilerThre", 5_000, 0, 0));
    ThreadTimes after = new ThreadTimes(Map.of(1L, leader, 2L, Map.of(20L, worker("log", 200))));

    assertThat(after.busiestSince(before)).isEqualTo(new ThreadTimes.Busiest("apply", 400, 0.5));
    assertThat(after.busiestSince(after).cpuMs()).isNaN();
  }
}
