package io.mooring.eventloop;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.net.vertx.VertxContext;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class VertxLoopTest {

  @Test
  void aTaskFromTheLoopItselfRunsAfterTheCurrentTask() throws Exception {
    Vertx vertx = Vertx.vertx();
    try {
      VertxLoop loop = new VertxLoop(VertxContext.newEventLoopContext(vertx));
      List<String> order = new CopyOnWriteArrayList<>();
      CompletableFuture<Boolean> done = new CompletableFuture<>();
      loop.execute(() -> {
        loop.execute(() -> order.add("second"));
        loop.execute(() -> done.complete(loop.isCurrent()));
        order.add("first");
      });
      assertThat(done.get(60, TimeUnit.SECONDS)).isTrue();
      assertThat(order).containsExactly("first", "second");
    } finally {
      vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
  }

  /** A snapshot never began to flow when the second of its two listeners ran first. */
  @Test
  void listenersRunInOrderAlthoughAnotherThreadCompletesBetweenThem() throws Exception {
    Vertx vertx = Vertx.vertx();
    try {
      VertxLoop loop = new VertxLoop(VertxContext.newEventLoopContext(vertx));
      BlockingQueue<String> order = new LinkedBlockingQueue<>();
      loop.execute(() -> {
        Promise<Void> promise = loop.promise();
        promise.future().onSuccess(done -> order.add("first"));
        CompletableFuture.runAsync(promise::complete).join();
        promise.future().onSuccess(done -> order.add("second"));
      });
      assertThat(order.poll(60, TimeUnit.SECONDS)).isEqualTo("first");
      assertThat(order.poll(60, TimeUnit.SECONDS)).isEqualTo("second");
    } finally {
      vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
  }

  /** Otherwise a periodic task that throws would stop without notice. */
  @Test
  void aTaskThatThrowsEndsTheMember() throws Exception {
    Vertx vertx = Vertx.vertx();
    try {
      CompletableFuture<String> ended = new CompletableFuture<>();
      VertxLoop loop =
          new VertxLoop(
              VertxContext.newEventLoopContext(vertx),
              "background",
              (where, cause) -> ended.complete(where + ": " + cause.getMessage()));
      loop.timer(
          1,
          () -> {
            throw new IllegalStateException("defect");
          });
      assertThat(ended.get(60, TimeUnit.SECONDS)).isEqualTo("background: defect");
    } finally {
      vertx.close().toCompletionStage().toCompletableFuture().get(60, TimeUnit.SECONDS);
    }
  }
}
