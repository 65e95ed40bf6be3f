package io.mooring.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Strand;
import io.mooring.eventloop.VertxLoop;
import io.mooring.machine.Commands;
import io.mooring.net.http.DirectConsensus;
import io.mooring.raft.Consensus;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The lease clock of a leader over a real state machine, deployed and undeployed by Vert.x. */
@ExtendWith(VertxExtension.class)
class LeaseVerticleTest {

  private static final long MEMBER = 0x10;
  private static final long LEASE = 7;

  @TempDir private Path directory;
  private final List<String> events = new CopyOnWriteArrayList<>();
  private final List<Throwable> fatal = new CopyOnWriteArrayList<>();

  private final class Tasks implements LeaseVerticle.Tasks {
    final VertxLoop loop;
    final LeaseExpiry leases;

    Tasks(VertxLoop loop, Consensus consensus) {
      this.loop = loop;
      LeaseTiming timing = LeaseTiming.of(TimeUnit.SECONDS.toNanos(1));
      leases =
          new LeaseExpiry(
              new Strand(loop), Clock.SYSTEM, consensus, consensus, MEMBER, timing, () -> 0);
    }

    @Override
    public void start() {
      events.add("start");
      leases.start();
    }

    @Override
    public void stop() {
      leases.stop();
      loop.execute(() -> events.add("stop"));
    }
  }

  @Test
  void theTasksRunUntilTheVerticleIsUndeployed(Vertx vertx, VertxTestContext context)
      throws IOException {
    DirectConsensus consensus = new DirectConsensus(directory);
    consensus.applyNow(Commands.grant(LEASE, 60));
    LeaseVerticle<Tasks> verticle =
        new LeaseVerticle<>((where, cause) -> fatal.add(cause), loop -> new Tasks(loop, consensus));
    vertx
        .deployVerticle(verticle)
        .compose(id ->
            verticle.tasks().leases.renewals().renew(verticle.tasks().loop, new long[] {LEASE}))
        .compose(ttlSeconds -> {
          context.verify(() -> assertThat(ttlSeconds).containsExactly(60));
          return vertx.undeploy(verticle.deploymentID());
        })
        .onComplete(
            context.succeeding(undeployed -> {
              context.verify(() -> {
                assertThat(events).containsExactly("start", "stop");
                assertThat(fatal).isEmpty();
              });
              consensus.close();
              context.completeNow();
            }));
  }

  @Test
  void aTaskThatThrowsEndsTheMember(Vertx vertx, VertxTestContext context) throws IOException {
    DirectConsensus consensus = new DirectConsensus(directory);
    LeaseVerticle<Tasks> verticle =
        new LeaseVerticle<>(
            (where, cause) -> {
              context.verify(
                  () -> assertThat(where + ": " + cause.getMessage()).isEqualTo("lease: defect"));
              consensus.close();
              context.completeNow();
            },
            loop -> new Tasks(loop, consensus));
    vertx
        .deployVerticle(verticle)
        .onSuccess(id ->
            verticle
                .tasks()
                .loop
                .execute(() -> {
                  throw new IllegalStateException("defect");
                }))
        .onFailure(context::failNow);
  }
}
