package io.mooring.client.internal;

import io.mooring.api.util.Threads;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.http.Http2Settings;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections. It resolves the host name with the JDK on every attempt, and tries each
 * address in turn. Confined to the event loop.
 */
final class Dialer {

  /**
   * The timeout that {@link #withTimeout} applies to a connection step, as a multiple of the
   * failover timeout. It is long because handshakes are slow on a cold JVM; other members are tried
   * in the meantime. The TCP connect itself gets only one failover timeout.
   */
  private static final int STEP_TIMEOUT_MULTIPLIER = 4;

  private static final int STREAM_WINDOW_BYTES = 1 << 20;

  private final ClientLoop loop;
  private final ClientSettings settings;
  private final @Nullable TlsEngines tls;
  private final Map<Boolean, HttpClientAgent> agents = new HashMap<>();
  private final Map<Endpoint, Future<List<SocketAddress>>> lookups = new HashMap<>();
  private final Set<Connection> openConnections = new HashSet<>();
  private boolean closed;

  Dialer(ClientLoop loop, ClientSettings settings) {
    this.loop = loop;
    this.settings = settings;
    this.tls = settings.tls == null ? null : new TlsEngines(loop.vertx, settings.tls);
  }

  /**
   * Connects to an endpoint. If all addresses fail, the future fails with the first address's
   * error.
   */
  Future<Connection> dial(Endpoint endpoint) {
    return dial(endpoint, opened -> Future.succeededFuture());
  }

  /**
   * Connects to the first address whose connection passes {@code check}, closing those that do not.
   */
  Future<Connection> dial(Endpoint endpoint, Function<Connection, Future<?>> check) {
    if (endpoint.secure() && tls == null) {
      return Future.failedFuture(new IOException("the client is not configured for TLS"));
    }
    return withTimeout(prepare(endpoint), "name resolution timed out")
        .compose(addresses -> dial(endpoint, addresses, check));
  }

  /** Closes every connection. */
  void close() {
    closed = true;
    List.copyOf(openConnections)
        .forEach(connection -> connection.abort(new IOException("client closed")));
    agents.values().forEach(HttpClientAgent::close);
  }

  /**
   * Resolves the host and reloads the TLS files. Both block, so each endpoint gets its own thread,
   * and a hung lookup does not delay the others.
   */
  private Future<List<SocketAddress>> prepare(Endpoint endpoint) {
    boolean readsFiles = endpoint.secure() && tls != null && tls.hasFiles();
    if (!readsFiles && (endpoint.socketPath() != null || endpoint.ipLiteral() != null)) {
      try {
        return Future.succeededFuture(resolveAddresses(endpoint));
      } catch (UnknownHostException e) {
        return Future.failedFuture(e);
      }
    }
    Future<List<SocketAddress>> running = lookups.get(endpoint);
    if (running != null) {
      return running;
    }
    Promise<List<SocketAddress>> lookup = Promise.promise();
    lookups.put(endpoint, lookup.future());
    lookup.future().onComplete(done -> lookups.remove(endpoint));
    Runnable blocking =
        () -> {
          try {
            if (endpoint.secure() && tls != null) {
              tls.reload();
            }
            List<SocketAddress> addresses = resolveAddresses(endpoint);
            loop.execute(() -> lookup.complete(addresses));
          } catch (UnknownHostException | RuntimeException e) {
            loop.execute(() -> lookup.fail(e));
          }
        };
    Threads.daemon("mooring-client-dialer", blocking).start();
    return lookup.future();
  }

  private List<SocketAddress> resolveAddresses(Endpoint endpoint) throws UnknownHostException {
    if (endpoint.socketPath() != null) {
      return List.of(SocketAddress.domainSocketAddress(endpoint.socketPath()));
    }
    InetAddress literal = endpoint.ipLiteral();
    return (literal == null ? settings.resolver.addresses(endpoint.host()) : List.of(literal))
        .stream()
            .map(ip -> SocketAddress.inetSocketAddress(new InetSocketAddress(ip, endpoint.port())))
            .toList();
  }

  private Future<Connection> dial(
      Endpoint endpoint, List<SocketAddress> addresses, Function<Connection, Future<?>> check) {
    Future<Connection> first =
        dial(endpoint, addresses.get(0))
            .compose(opened -> check.apply(opened).onFailure(opened::abort).map(opened));
    return addresses.size() == 1
        ? first
        : first.recover(cause ->
            dial(endpoint, addresses.subList(1, addresses.size()), check).recover(later -> first));
  }

  private Future<Connection> dial(Endpoint endpoint, SocketAddress address) {
    if (closed) {
      return Future.failedFuture(new IOException("client closed"));
    }
    // Certificates list host names without the trailing dot of a fully qualified name.
    String host = endpoint.host().replaceFirst("\\.$", "");
    Future<HttpClientConnection> connecting =
        agents
            .computeIfAbsent(endpoint.secure(), this::newAgent)
            .connect(
                new HttpConnectOptions()
                    .setServer(address)
                    .setHost(host.contains(":") ? "[" + host + "]" : host)
                    .setPort(endpoint.port()));
    return withTimeout(connecting, "the handshake timed out")
        .compose(http -> verifyAndTrack(endpoint, host, http))
        .onFailure(cause -> connecting.onSuccess(HttpClientConnection::close));
  }

  private Future<Connection> verifyAndTrack(
      Endpoint endpoint, String host, HttpClientConnection http) {
    if (closed || http.protocolVersion() != HttpVersion.HTTP_2) {
      return Future.failedFuture(
          new IOException(closed ? "client closed" : "the endpoint does not support HTTP/2"));
    }
    try {
      if (endpoint.secure() && tls != null) {
        tls.verifyNonStandardHostName(host, http.sslSession());
      }
    } catch (SSLPeerUnverifiedException e) {
      return Future.failedFuture(e);
    }
    Connection connection = new Connection(loop, settings, endpoint, http);
    openConnections.add(connection);
    connection.closed().onComplete(done -> openConnections.remove(connection));
    return Future.succeededFuture(connection);
  }

  /** Fails a connection step with {@code timeoutMessage} if it takes too long. */
  <T> Future<T> withTimeout(Future<T> step, String timeoutMessage) {
    if (step.isComplete()) {
      return step;
    }
    Promise<T> timed = Promise.promise();
    Runnable cancel =
        loop.schedule(
            STEP_TIMEOUT_MULTIPLIER * settings.failoverTimeoutNs,
            () -> timed.tryFail(new TimeoutException(timeoutMessage)));
    step.onComplete(done -> cancel.run()).onSuccess(timed::tryComplete).onFailure(timed::tryFail);
    return timed.future();
  }

  private HttpClientAgent newAgent(boolean secure) {
    long failoverMs = Math.max(1, TimeUnit.NANOSECONDS.toMillis(settings.failoverTimeoutNs));
    HttpClientOptions options =
        new HttpClientOptions()
            .setProtocolVersion(HttpVersion.HTTP_2)
            .setHttp2ClearTextUpgrade(false)
            .setInitialSettings(new Http2Settings().setInitialWindowSize(STREAM_WINDOW_BYTES))
            .setConnectTimeout((int) Math.min(Integer.MAX_VALUE, failoverMs));
    if (secure && tls != null) {
      options.setSsl(true).setUseAlpn(true).setSslEngineOptions(tls.options());
    }
    return loop.vertx.createHttpClient(options);
  }
}
