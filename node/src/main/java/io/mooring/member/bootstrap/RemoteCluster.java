package io.mooring.member.bootstrap;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.Code;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.base.StartupException;
import io.mooring.client.BlockingClient;
import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Tls;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.ClientSettings;
import io.mooring.client.internal.Endpoint;
import io.mooring.client.internal.Internals;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.StatusException;
import io.mooring.client.internal.Transport;
import io.mooring.config.ConfigException;
import io.mooring.net.tls.ClientTls;
import io.mooring.net.tls.TlsDiagnosis;
import io.mooring.net.tls.TlsException;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A running Mooring or etcd cluster, specified with etcdctl's options. It wraps a {@link
 * MooringClient} for token discovery and for the CLI commands. It uses only the given endpoints,
 * fails immediately if none is reachable, and phrases its errors for an operator. Its methods
 * block.
 */
public final class RemoteCluster implements AutoCloseable {

  private final List<Endpoint> endpoints;
  private final boolean endpointsGiven;
  private final @Nullable ClientTls tls;
  private final @Nullable AuthenticateRequest authenticateRequest;
  private final MooringClient client;
  private volatile String lastHttpEndpoint = "";

  /** The cluster did not respond, or cannot handle the request right now. A retry may succeed. */
  public static final class UnavailableException extends StartupException {
    private static final long serialVersionUID = 1L;

    public UnavailableException(String message) {
      super(message);
    }
  }

  /**
   * Creates the client. The first call connects and authenticates.
   *
   * @param options values keyed by etcdctl flag name: endpoints, user, password, and those that
   *     {@link ClientTls#read} accepts
   * @param timeout the timeout for each call
   * @throws ConfigException if an option is invalid; the message names it
   */
  public RemoteCluster(Map<String, String> options, Duration timeout) {
    endpoints = parseEndpoints(options);
    endpointsGiven = options.containsKey("endpoints");
    tls = endpoints.get(0).secure() ? tls(options) : null;
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(endpoints())
            .discoverMembers(false)
            .timeout(timeout)
            .maxResponseBytes(Integer.MAX_VALUE); // one revision can contain any number of changes
    if (tls != null) {
      Tls trust = Tls.of(tls.context());
      builder.tls(tls.verifiesServer() ? trust : trust.withoutHostnameVerification());
    }
    setCredentials(builder, options.get("user"), options.get("password"));
    ClientSettings settings = Internals.settings(builder);
    authenticateRequest =
        settings.user == null
            ? null
            : AuthenticateRequest.newBuilder()
                .setName(settings.user)
                .setPassword(settings.password)
                .build();
    settings.failFast = true;
    settings.shuffleEndpoints = false;
    client = builder.build();
  }

  /**
   * Returns the endpoints from etcdctl-style options; there is at least one. All use TLS if any
   * does, or if a CA is given.
   *
   * @throws ConfigException if an endpoint is invalid; the message names it
   */
  public static List<Endpoint> parseEndpoints(Map<String, String> options) {
    List<Endpoint> given =
        Stream.of(options.getOrDefault("endpoints", "127.0.0.1:2379").split(",", -1))
            .map(RemoteCluster::parseEndpoint)
            .toList();
    boolean secure = options.containsKey("cacert") || given.stream().anyMatch(Endpoint::secure);
    return given.stream()
        .map(it -> new Endpoint(secure, it.host(), it.port(), it.socketPath()))
        .distinct()
        .toList();
  }

  private static Endpoint parseEndpoint(String text) {
    // Like etcdctl, ignore a URL's user info and path.
    String address = text.replaceFirst("^(https?://)?[^/]*@", "$1");
    try {
      return Endpoint.parse(address.replaceFirst("^(https?://[^/]+)/.*", "$1"), false);
    } catch (IllegalArgumentException e) {
      throw ConfigException.invalidValue(
          "endpoints", text, "must be HOST:PORT, or a URL with a host and port");
    }
  }

  private static ClientTls tls(Map<String, String> options) {
    try {
      return ClientTls.read(options, Instant::now);
    } catch (TlsException e) {
      throw ConfigException.invalidFile(e.setting(), e.value(), e.problem());
    }
  }

  /** As in etcdctl, the user option is name:password unless a separate password is given. */
  private static void setCredentials(
      ClientBuilder builder, @Nullable String user, @Nullable String password) {
    if (user == null) {
      return;
    }
    String[] parts = password == null ? user.split(":", 2) : new String[] {user, password};
    if (parts.length < 2 || parts[0].isEmpty()) {
      throw ConfigException.invalidValue(
          "user", parts[0], "must be name:password, or --password must be set");
    }
    builder.user(parts[0], parts[1]);
  }

  /**
   * Returns the client. Pass its failures to {@link #explain}, or its futures to {@link #await}.
   */
  public MooringClient client() {
    return client;
  }

  /** Returns the client's transport, for requests that need etcd's raw messages. */
  public Transport transport() {
    return Internals.transport(client);
  }

  /** Returns the connections' TLS settings, or null for plaintext. */
  public @Nullable ClientTls tls() {
    return tls;
  }

  /**
   * Returns the request that obtains the user's token for HTTP calls, or null if there is no user.
   */
  public @Nullable AuthenticateRequest authenticateRequest() {
    return authenticateRequest;
  }

  /** Returns the endpoints' URLs. */
  public List<String> endpoints() {
    return endpoints.stream().map(Endpoint::toString).toList();
  }

  /** Returns the URLs to try for an HTTP request, starting with the last one that responded. */
  public List<String> httpEndpoints() {
    String last = lastHttpEndpoint;
    return endpoints.stream()
        .filter(endpoint -> endpoint.socketPath() == null)
        .map(Endpoint::toString)
        .sorted(Comparator.comparing(url -> !url.equals(last)))
        .toList();
  }

  /** Records that an endpoint has responded to an HTTP request. */
  public void preferHttpEndpoint(String url) {
    lastHttpEndpoint = url;
  }

  /** Sends a raw etcd request, and waits for the response like {@link #await}. */
  public <Q extends MessageLite, R extends MessageLite> R call(Rpc<Q, R> rpc, Q request) {
    return await(transport().call(Call.of(rpc, request)));
  }

  /** Sends a request with a custom timeout, for example to hash the entire store. */
  public <Q extends MessageLite, R extends MessageLite> R call(
      Rpc<Q, R> rpc, Q request, Duration timeout) {
    return await(transport().call(Call.of(rpc, request).timeout(timeout)));
  }

  /**
   * Waits for a future returned by the client.
   *
   * @throws UnavailableException if it fails but a retry may succeed
   * @throws StartupException if the cluster rejects the request permanently
   */
  public <T> T await(CompletableFuture<T> future) {
    try {
      return BlockingClient.await(future);
    } catch (MooringException e) {
      throw explain(e);
    }
  }

  /** Sleeps for the given number of milliseconds. */
  public void pause(long ms) {
    CompletableFuture<Boolean> elapsed = new CompletableFuture<>();
    transport().schedule(TimeUnit.MILLISECONDS.toNanos(ms), () -> elapsed.complete(true));
    await(elapsed);
  }

  /** Returns the exception that {@link #await} throws. May open a connection to diagnose TLS. */
  public StartupException explain(MooringException failure) {
    return explain(failure, endpoints);
  }

  /** Like {@link #explain(MooringException)}, for a call to one specific member. */
  public StartupException explain(MooringException failure, String url) {
    return explain(failure, List.of(parseEndpoint(url)));
  }

  private StartupException explain(MooringException failure, List<Endpoint> called) {
    String text = String.valueOf(failure.getMessage());
    StatusException rejection = StatusException.in(failure);
    if (rejection != null && rejection.code() == Code.UNIMPLEMENTED.number()) {
      return new StartupException(text);
    }
    return switch (failure.reason()) {
      case INVALID_REQUEST, COMPACTED, UNAUTHENTICATED, PERMISSION_DENIED, INTERRUPTED ->
          new StartupException(text);
      case UNAVAILABLE ->
          new UnavailableException(
              rejection == null ? unreachableMessage(failure, text, called) : text);
      default -> new UnavailableException(text);
    };
  }

  private String unreachableMessage(MooringException failure, String text, List<Endpoint> called) {
    if (failedAfterConnect(failure)) {
      return diagnose(called, text);
    }
    return endpointsGiven
        ? text
        : text + "; start a member with mooring, or specify running members with --endpoints";
  }

  /** Whether the connection was accepted and then failed, as happens when TLS is misconfigured. */
  private static boolean failedAfterConnect(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return !(root instanceof MooringException
        || root instanceof ConnectException
        || root instanceof UnknownHostException);
  }

  private String diagnose(List<Endpoint> called, String fallback) {
    for (Endpoint endpoint : called) {
      String cause =
          endpoint.socketPath() == null
              ? TlsDiagnosis.explain(endpoint.host(), endpoint.port(), tls)
              : null;
      if (cause != null) {
        return endpoint + ": " + cause;
      }
    }
    return fallback;
  }

  @Override
  public void close() {
    client.close();
  }
}
