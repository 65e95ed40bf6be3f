package io.mooring.net.vertx;

/** The names of loggers of Vert.x that report what a member handles and logs itself. */
public final class VertxLoggers {

  /** The logger of all connections. */
  public static final String CONNECTIONS = "io.vertx.core.net.impl.ConnectionBase";

  /** The logger of outgoing HTTP connections. */
  public static final String CLIENT_CONNECTIONS = "io.vertx.core.http.impl.HttpClientConnection";

  private VertxLoggers() {}
}
