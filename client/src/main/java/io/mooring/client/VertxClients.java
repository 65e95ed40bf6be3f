package io.mooring.client;

import io.vertx.core.Vertx;
import java.util.Objects;

/**
 * Runs a client on the application's Vert.x 5 instance. This class is not in {@code
 * mooring-client-shaded}.
 */
public final class VertxClients {

  private VertxClients() {}

  /**
   * Makes the builder's clients use one of this Vert.x instance's event loops instead of their own
   * thread. Close the clients before closing the instance. Their futures still complete on {@link
   * ClientBuilder#executor}; use {@code Future.fromCompletionStage(future, context)} to get back to
   * a verticle's context.
   *
   * @return the builder
   */
  public static ClientBuilder runOn(Vertx vertx, ClientBuilder builder) {
    builder.settings.vertx = Objects.requireNonNull(vertx, "vertx");
    return builder;
  }
}
