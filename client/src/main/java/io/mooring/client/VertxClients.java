package io.mooring.client;

import io.vertx.core.Vertx;
import java.util.Objects;

/** Runs a client on the application's Vert.x 5. The relocated variant lacks this class. */
public final class VertxClients {

  private VertxClients() {}

  /**
   * Makes the builder's clients use an event loop of this instance instead of a thread of their
   * own. Close them before the instance. Their futures still complete on {@link
   * ClientBuilder#executor}; {@code Future.fromCompletionStage(future, context)} returns to a
   * verticle.
   *
   * @return the builder
   */
  public static ClientBuilder runOn(Vertx vertx, ClientBuilder builder) {
    builder.settings.vertx = Objects.requireNonNull(vertx, "vertx");
    return builder;
  }
}
