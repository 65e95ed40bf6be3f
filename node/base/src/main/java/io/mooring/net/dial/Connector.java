package io.mooring.net.dial;

import io.mooring.base.MemberUrl;
import io.mooring.base.ParseFailure;
import io.mooring.net.tls.SubjectNames;
import io.mooring.net.vertx.VertxContext;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientConnection;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnectOptions;
import io.vertx.core.net.SocketAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens HTTP connections to member URLs. Thread-safe; futures complete on the caller's context. */
public final class Connector {

  private static final Logger LOG = LoggerFactory.getLogger(Connector.class);

  /** The host name that represents a Unix socket in the {@code Host} header and in certificates. */
  private static final String SOCKET_HOST = "localhost";

  private static final int SOCKET_PORT = 80;

  /** The kinds of connection, each of which needs a separate Vert.x client. */
  private enum Kind {
    PLAIN,
    TLS,
    /** TLS with a host name that the JDK will not match against a certificate. */
    TLS_IRREGULAR_NAME
  }

  /**
   * A Vert.x client.
   *
   * @param verifyHost whether this class must verify the host name against the certificate itself
   */
  private record Client(HttpClientAgent agent, long timeoutMs, boolean verifyHost) {}

  private final Vertx vertx;
  private final HostResolver resolver;
  private final Function<Boolean, HttpClientOptions> options;
  private final Map<Kind, Client> clients = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /**
   * Creates a connector.
   *
   * @param options creates the options for TLS (true) or plaintext (false) connections. Their
   *     connect timeout applies to each address, and the same time is allowed again for the
   *     handshakes
   */
  public Connector(
      Vertx vertx, HostResolver resolver, Function<Boolean, HttpClientOptions> options) {
    this.vertx = vertx;
    this.resolver = resolver;
    this.options = options;
  }

  /** Resolves a URL to its current addresses: at least one, with the preferred address first. */
  public Future<List<SocketAddress>> resolve(URI url) {
    String path = MemberUrl.socketPath(url);
    if (path != null) {
      return Future.succeededFuture(List.of(SocketAddress.domainSocketAddress(path)));
    }
    int port = MemberUrl.port(url);
    return resolver
        .resolve(vertx.getOrCreateContext(), MemberUrl.host(url))
        .map(addresses ->
            addresses.stream()
                .map(ip -> SocketAddress.inetSocketAddress(new InetSocketAddress(ip, port)))
                .toList());
  }

  /**
   * Connects to the first of the URL's addresses that accepts the connection.
   *
   * @return the connection, or the preferred address's failure if all addresses fail
   */
  public Future<HttpClientConnection> connect(URI url) {
    return resolve(url).compose(addresses -> connect(url, addresses));
  }

  private Future<HttpClientConnection> connect(URI url, List<SocketAddress> addresses) {
    Future<HttpClientConnection> first = connect(url, addresses.get(0));
    return addresses.size() == 1
        ? first
        : first.recover(
            cause -> connect(url, addresses.subList(1, addresses.size())).recover(later -> first));
  }

  /**
   * Connects to one of the URL's addresses. With TLS, the certificate must be valid for the URL's
   * host.
   */
  public Future<HttpClientConnection> connect(URI url, SocketAddress address) {
    if (closed) {
      return Future.failedFuture("the client is closed");
    }
    String host = host(url);
    Client client = clients.computeIfAbsent(kind(url), this::newClient);
    Future<HttpClientConnection> connecting =
        client.agent.connect(
            new HttpConnectOptions()
                .setServer(address)
                .setHost(host.contains(":") ? "[" + host + "]" : host)
                .setPort(address.isDomainSocket() ? SOCKET_PORT : address.port()));
    Promise<HttpClientConnection> result = VertxContext.callerContextPromise(vertx);
    long timer =
        vertx.setTimer(client.timeoutMs, id -> result.tryFail(new TimeoutException("no response")));
    connecting
        .onComplete(done -> vertx.cancelTimer(timer))
        .onFailure(result::tryFail)
        .onSuccess(connection -> {
          // Pending requests report the failure too. Without a handler, Vert.x would log its
          // own error.
          connection.exceptionHandler(e ->
              LOG.debug(
                  "connection to {} failed: {}", url, ParseFailure.describeConnectionFailure(e)));
          if (client.verifyHost && !hasCertificateFor(connection.sslSession(), url)) {
            result.tryFail(
                new SSLPeerUnverifiedException("its certificate is not valid for " + host));
          }
          if (!result.tryComplete(connection)) {
            connection.close();
          }
        });
    return result.future();
  }

  /** Returns whether the TLS peer presented a certificate that is valid for the URL's host. */
  public static boolean hasCertificateFor(SSLSession session, URI url) {
    try {
      return session.getPeerCertificates()[0] instanceof X509Certificate certificate
          && SubjectNames.matchesHost(certificate, host(url));
    } catch (SSLPeerUnverifiedException withoutCertificate) {
      return false;
    }
  }

  /** Returns the host as it would appear in a certificate, without a trailing dot. */
  private static String host(URI url) {
    String host = MemberUrl.socketPath(url) == null ? MemberUrl.host(url) : SOCKET_HOST;
    return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
  }

  private static Kind kind(URI url) {
    if (!MemberUrl.isSecure(url)) {
      return Kind.PLAIN;
    }
    return MemberUrl.hasIpAddress(url) || isValidSniName(host(url))
        ? Kind.TLS
        : Kind.TLS_IRREGULAR_NAME;
  }

  private static boolean isValidSniName(String name) {
    try {
      return !new SNIHostName(name).getAsciiName().isEmpty();
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private Client newClient(Kind kind) {
    HttpClientOptions clientOptions = options.apply(kind != Kind.PLAIN);
    boolean verifyHost = kind == Kind.TLS_IRREGULAR_NAME && clientOptions.isVerifyHost();
    if (verifyHost) {
      clientOptions.setVerifyHost(false); // the JDK still verifies the chain
    }
    return new Client(
        vertx.createHttpClient(clientOptions), 2L * clientOptions.getConnectTimeout(), verifyHost);
  }

  /** Closes all connections. */
  public Future<Void> close() {
    closed = true;
    return Future.join(clients.values().stream().map(client -> client.agent.close()).toList())
        .mapEmpty();
  }
}
