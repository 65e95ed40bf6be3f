package io.mooring.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.eventloop.Clock;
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

  private LeaseVerticle verticle(Consensus consensus) {
    return new LeaseVerticle(
        (where, cause) -> fatal.add(cause),
        loop ->
            new LeaseVerticle.Tasks(
                new LeaseExpiry(
                    loop,
                    Clock.SYSTEM,
                    consensus,
                    consensus,
                    MEMBER,
                    LeaseTiming.of(TimeUnit.SECONDS.toNanos(1)),
                    () -> 0),
                List.of(task("report")),
                List.of(task("compaction"), task("alarms"))));
  }

  private LeaseVerticle.Task task(String name) {
    return new LeaseVerticle.Task(
        () -> events.add("start " + name), () -> events.add("stop " + name));
  }

  @Test
  void theClockRunsFromServeUntilTheVerticleIsUndeployed(Vertx vertx, VertxTestContext context)
      throws IOException {
    DirectConsensus consensus = new DirectConsensus(directory);
    consensus.applyNow(Commands.grant(LEASE, 60));
    LeaseVerticle verticle = verticle(consensus);
    vertx
        .deployVerticle(verticle)
        .compose(
            id -> {
              context.verify(() -> assertThat(events).containsExactly("start report"));
              verticle.serve(sink -> events.add("subscribe"));
              return verticle
                  .leases()
                  .renew(verticle.loop(), new long[] {LEASE})
                  .compose(
                      ttlSeconds -> {
                        context.verify(() -> assertThat(ttlSeconds).containsExactly(60));
                        return vertx.undeploy(id);
                      });
            })
        .onComplete(
            context.succeeding(
                undeployed -> {
                  context.verify(
                      () -> {
                        assertThat(events)
                            .containsExactly(
                                "start report",
                                "subscribe",
                                "start compaction",
                                "start alarms",
                                "stop report",
                                "stop compaction",
                                "stop alarms");
                        assertThat(fatal).isEmpty();
                      });
                  consensus.close();
                  context.completeNow();
                }));
  }

  @Test
  void aTaskThatThrowsEndsTheMember(Vertx vertx, VertxTestContext context) throws IOException {
    DirectConsensus consensus = new DirectConsensus(directory);
    LeaseVerticle verticle =
        new LeaseVerticle(
            (where, cause) -> {
              context.verify(
                  () -> assertThat(where + ": " + cause.getMessage()).isEqualTo("lease: defect"));
              consensus.close();
              context.completeNow();
            },
            loop ->
                new LeaseVerticle.Tasks(
                    new LeaseExpiry(
                        loop,
                        Clock.SYSTEM,
                        consensus,
                        consensus,
                        MEMBER,
                        LeaseTiming.of(TimeUnit.SECONDS.toNanos(1)),
                        () -> 0),
                    List.of(),
                    List.of()));
    vertx
        .deployVerticle(verticle)
        .onSuccess(
            id ->
                verticle
                    .loop()
                    .execute(
                        () -> {
                          throw new IllegalStateException("defect");
                        }))
        .onFailure(context::failNow);
  }
}
