package com.example;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@MooringTest
@ExtendWith(VertxExtension.class)
class SessionsTest {

  @Test
  void aSessionExpires(Vertx vertx, MooringCluster cluster) {
    Sessions sessions = new Sessions(vertx, cluster.clientUrls().get(0));
    join(sessions.open("1"));
    assertTrue(join(sessions.isOpen("1")));

    cluster.advance(Duration.ofHours(1));

    assertFalse(join(sessions.isOpen("1")));
  }

  private static <T> T join(Future<T> future) {
    return future.toCompletionStage().toCompletableFuture().join();
  }
}
