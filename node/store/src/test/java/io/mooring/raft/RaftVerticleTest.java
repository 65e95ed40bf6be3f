package io.mooring.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.eventloop.VertxLoop;
import io.mooring.log.LogConfig;
import io.mooring.log.LogFixture;
import io.mooring.log.LogWriter;
import io.mooring.log.SegmentLog;
import io.mooring.machine.Outcome;
import io.mooring.machine.View;
import io.mooring.raft.core.Configuration;
import io.mooring.raft.core.Message;
import io.mooring.raft.core.SnapshotMetadata;
import io.mooring.simulated.ConfigBuilder;
import io.mooring.simulated.SimFileStore;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A driver with a real log on real threads, deployed and undeployed by Vert.x. */
@ExtendWith(VertxExtension.class)
class RaftVerticleTest {

  /** The transport of a single-member cluster, which never needs snapshots. */
  private static final SnapshotTransport NO_SNAPSHOTS =
      new SnapshotTransport() {
        @Override
        public void send(long memberId, long term) {
          throw new IllegalStateException("a snapshot for member " + memberId + " of no cluster");
        }

        @Override
        public void cancelSends() {}

        @Override
        public Future<Void> load(Loop caller, SnapshotMetadata snapshot) {
          return Future.failedFuture("no snapshot was received");
        }

        @Override
        public Future<View> install(Loop caller, SnapshotMetadata snapshot) {
          return Future.failedFuture("no snapshot is loaded");
        }
      };

  private static final long MEMBER = 22;
  private static final long MILLISECOND = 1_000_000;

  private final List<String> events = new CopyOnWriteArrayList<>();
  private final List<Throwable> fatal = new CopyOnWriteArrayList<>();
  private final ThreadLoop files = new ThreadLoop("files", this::fatal);
  private final ThreadLoop logLoop = new ThreadLoop("log", this::fatal);
  private final ThreadLoop apply = new ThreadLoop("apply", this::fatal);
  private final RaftVerticle<Parts> verticle = new RaftVerticle<>(this::fatal, this::build);
  private Configuration members = Configuration.of(MEMBER);
  private Future<Void> listening = Future.succeededFuture();

  private void fatal(String where, Throwable cause) {
    fatal.add(cause);
  }

  private record Parts(RaftDriver raft, Network network, Applier apply, VertxLoop raftLoop)
      implements RaftVerticle.Components {}

  private Parts build(VertxLoop raftLoop, VertxLoop peerLoop) {
    DriverConfig config =
        ConfigBuilder.from(RaftFixture.config(MEMBER))
            .with(DriverConfig::tickNs, 10 * MILLISECOND)
            .build();
    FakeMachine machine = new FakeMachine(apply, List.of(), 1);
    Network network = new Network();
    RaftDriver driver =
        new RaftDriver(
            config,
            new MemoryAccount(64 << 20),
            raftLoop,
            new Recovery(
                new LogWriter(raftLoop, logLoop, newLog(), () -> false), machine.view(), members),
            network,
            NO_SNAPSHOTS,
            this::fatal);
    return new Parts(driver, network, machine.listener(driver), raftLoop);
  }

  private SegmentLog newLog() {
    LogConfig config = LogFixture.config(MEMBER, 4_096, new Random(1)::nextLong);
    return SegmentLog.create(new SimFileStore(1), config, files);
  }

  @AfterEach
  void endThreads() {
    apply.close();
    logLoop.close();
    files.close();
    assertThat(fatal).isEmpty();
  }

  @Test
  void aDeployedMemberServesAndIsUndeployedInOrder(Vertx vertx, VertxTestContext context) {
    vertx
        .deployVerticle(verticle)
        .compose(id ->
            verticle
                .serving()
                .compose(view -> put("a"))
                .compose(outcome -> vertx.undeploy(id))
                .compose(stopped -> put("b"))
                .transform(refused -> {
                  context.verify(() -> {
                    assertThat(refused.cause()).hasMessage(EtcdError.STOPPED.text());
                    assertThat(events).containsExactly("start", "close");
                  });
                  return verticle.components().raft().closeLog(verticle.components().raftLoop());
                }))
        .onComplete(context.succeedingThenComplete());
  }

  @Test
  void aStartThatWaitsForAQuorumCanBeAborted(Vertx vertx, VertxTestContext context) {
    members = Configuration.of(MEMBER, 23, 24);
    vertx
        .deployVerticle(verticle)
        .compose(id -> {
          context.verify(() -> assertThat(verticle.serving().isComplete()).isFalse());
          verticle.abort();
          return verticle.serving();
        })
        .onComplete(
            context.failing(cause -> {
              context.verify(() -> assertThat(cause).hasMessage(EtcdError.STOPPED.text()));
              context.completeNow();
            }));
  }

  @Test
  void anAbortBeforeTheStartIsNotLost(Vertx vertx, VertxTestContext context) {
    verticle.abort();
    vertx
        .deployVerticle(verticle)
        .onFailure(context::failNow)
        .compose(id -> verticle.serving())
        .onComplete(
            context.failing(cause -> {
              context.verify(() -> assertThat(cause).hasMessage(EtcdError.STOPPED.text()));
              context.completeNow();
            }));
  }

  @Test
  void withoutAListenerTheStartFailsAndClosesTheNetwork(Vertx vertx, VertxTestContext context) {
    listening = Future.failedFuture("cannot listen");
    vertx
        .deployVerticle(verticle)
        .onComplete(
            context.failing(cause -> {
              context.verify(() -> {
                assertThat(cause).hasMessage("cannot listen");
                assertThat(events).containsExactly("start", "close");
              });
              context.completeNow();
            }));
  }

  private Future<Outcome> put(String value) {
    return verticle
        .components()
        .raft()
        .propose(verticle.components().raftLoop(), RaftFixture.command(value), Long.MAX_VALUE);
  }

  /** Records what the verticle does with the network. */
  private final class Network implements RaftVerticle.Network, RaftTransport {

    @Override
    public Future<Void> start() {
      events.add("start");
      return listening;
    }

    @Override
    public void send(List<Message> messages) {}

    @Override
    public Future<Void> close() {
      events.add("close");
      return Future.succeededFuture();
    }
  }
}
