package io.mooring.net.vertx;

/** The names of the Vert.x loggers that report errors that a member already handles and logs. */
public final class VertxLoggers {

  /** The logger for all connections. */
  public static final String CONNECTIONS = "io.vertx.core.net.impl.ConnectionBase";

  /** The logger for outgoing HTTP connections. */
  public static final String CLIENT_CONNECTIONS = "io.vertx.core.http.impl.HttpClientConnection";

  private VertxLoggers() {}
}
