package io.mooring.net.vertx;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.eventloop.VertxLoop;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.transport.Transport;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

class VerticleLoopsTest {

  private static final int VERTICLES = 4;

  /** Servers and clients create contexts between the deployments of a member. */
  @Test
  void eachVerticleHasALoopOfItsOwnWhateverElseCreatesContexts() {
    Vertx vertx =
        Vertx.builder()
            .with(VertxLoop.options().setEventLoopPoolSize(VERTICLES + 1))
            .withTransport(
                AcceptingTransport.wrap(Transport.NIO, new ChannelInboundHandlerAdapter()))
            .build();
    try {
      List<EventLoop> ofVerticles = new CopyOnWriteArrayList<>();
      List<EventLoop> others = new CopyOnWriteArrayList<>();
      for (int i = 0; i < VERTICLES; i++) {
        VerticleLoops.deploy(
                vertx,
                context -> {
                  ofVerticles.add(new VertxContext(context).eventLoop());
                  others.add(new VertxContext(VertxContext.newEventLoopContext(vertx)).eventLoop());
                  return Future.succeededFuture();
                })
            .await();
      }
      others.add(new VertxContext(vertx.getOrCreateContext()).eventLoop());

      assertThat(ofVerticles).hasSize(VERTICLES).doesNotHaveDuplicates();
      assertThat(ofVerticles).doesNotContainAnyElementsOf(others);
    } finally {
      vertx.close().await();
    }
  }
}
