package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.BackPressure.Reason;
import io.mooring.base.Resources;
import io.mooring.raft.core.RaftConfig;
import io.mooring.raft.core.RaftLimits;
import io.mooring.simulated.ConfigBuilder;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The driver's refusals of bursts while its apply thread stalls, between ordinary loads. */
class DriverRefusalsTest {

  private static final long TICK_NS = RaftFixture.SECOND_NS / 10;

  private final RaftFixture h = new RaftFixture(1);

  @ParameterizedTest
  @EnumSource(names = {"APPLY_LAG", "WAITING_WRITES", "WRITE_MEMORY", "UNCOMMITTED", "READ_INDEX"})
  void theRefusalEndsWithItsCause(Reason reason) {
    h.config = withLowLimit(reason).build();
    h.serve();
    assertThat(load(10, 2)).allMatch(Future::succeeded);

    // The second stall outlasts the timeouts, so that the requests leave their queues another way.
    for (int ticks : new int[] {5, 80}) {
      h.machine.stalled = true;
      assertThat(load(ticks, 20)).map(Future::cause).contains(reason.exception());

      h.machine.resume();
      load(1, 2);

      assertThat(load(50, 2)).allMatch(Future::succeeded);
    }
  }

  private ConfigBuilder<DriverConfig> withLowLimit(Reason reason) {
    ConfigBuilder<DriverConfig> config = ConfigBuilder.from(h.config);
    return switch (reason) {
      case APPLY_LAG -> config.with(DriverConfig::maxApplyGap, 10);
      case WAITING_WRITES, READ_INDEX -> config.with(DriverConfig::maxWaiting, 10);
      case WRITE_MEMORY -> config.with(DriverConfig::maxWaitingBytes, 2_000);
      case UNCOMMITTED -> {
        RaftLimits limits =
            ConfigBuilder.from(h.config.core().limits())
                .with(RaftLimits::maxUncommittedBytes, 2_000)
                .build();
        RaftConfig core = new RaftConfig(RaftFixture.MEMBER, 10, 1, true, limits);
        yield ConfigBuilder.from(
            DriverConfig.of(Resources.PROCESS, core, 0, 2_000, TICK_NS, RaftFixture.SECOND_NS));
      }
      default -> throw new IllegalArgumentException("no limit of the driver: " + reason);
    };
  }

  /** Sends so many writes and reads in each tick, and returns their outcomes. */
  private List<Future<?>> load(int ticks, int requests) {
    List<Future<?>> outcomes = new ArrayList<>();
    for (int tick = 0; tick < ticks; tick++) {
      for (int i = 0; i < requests; i++) {
        outcomes.add(h.put("x".repeat(200)));
        outcomes.add(h.driver.linearizable(h.client, Long.MAX_VALUE));
      }
      h.scheduler.advance(TICK_NS);
    }
    return outcomes;
  }
}
