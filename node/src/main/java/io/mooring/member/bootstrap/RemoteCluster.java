package io.mooring.member.bootstrap;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.Code;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.base.StartException;
import io.mooring.client.BlockingClient;
import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.Tls;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Endpoint;
import io.mooring.client.internal.Internals;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.Settings;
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
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A running cluster, of Mooring or etcd, as the options of etcdctl name it: a {@link MooringClient}
 * for the discovery of a new cluster and for the commands. It uses only the given endpoints, fails
 * at once when none can be reached, and words its failures for an operator. Its methods block.
 */
public final class RemoteCluster implements AutoCloseable {

  private final List<Endpoint> endpoints;
  private final boolean endpointsGiven;
  private final @Nullable ClientTls tls;
  private final @Nullable AuthenticateRequest login;
  private final MooringClient client;

  /** The cluster did not answer, or could not do now what it was asked for. It may later. */
  public static final class UnavailableException extends StartException {
    private static final long serialVersionUID = 1L;

    public UnavailableException(String message) {
      super(message);
    }
  }

  /**
   * Prepares the client. The first call connects and logs in.
   *
   * @param options values by the names of etcdctl's flags: endpoints, user, password, and those of
   *     {@link ClientTls#read}
   * @param timeout for each call
   * @throws ConfigException names an option that cannot be used
   */
  public RemoteCluster(Map<String, String> options, Duration timeout) {
    endpoints = endpointsIn(options);
    endpointsGiven = options.containsKey("endpoints");
    tls = endpoints.get(0).secure() ? tls(options) : null;
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(endpoints())
            .discoverMembers(false)
            .timeout(timeout)
            .maxResponseBytes(Integer.MAX_VALUE); // one revision may have any number of changes
    if (tls != null) {
      Tls trust = Tls.of(tls.context());
      builder.tls(tls.verifies() ? trust : trust.withoutHostnameVerification());
    }
    logIn(builder, options.get("user"), options.get("password"));
    Settings settings = Internals.settings(builder);
    login =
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
   * Returns the endpoints in etcdctl's options, at least one. All use TLS if one does, or if a CA
   * is given.
   *
   * @throws ConfigException names an invalid endpoint
   */
  public static List<Endpoint> endpointsIn(Map<String, String> options) {
    List<Endpoint> given =
        Stream.of(options.getOrDefault("endpoints", "127.0.0.1:2379").split(",", -1))
            .map(RemoteCluster::endpoint)
            .toList();
    boolean secure = options.containsKey("cacert") || given.stream().anyMatch(Endpoint::secure);
    return given.stream()
        .map(it -> new Endpoint(secure, it.host(), it.port(), it.socketPath()))
        .distinct()
        .toList();
  }

  private static Endpoint endpoint(String text) {
    // As for etcdctl, a user or a path in a URL means nothing.
    String address = text.replaceFirst("^(https?://)?[^/]*@", "$1");
    try {
      return Endpoint.parse(address.replaceFirst("^(https?://[^/]+)/.*", "$1"), false);
    } catch (IllegalArgumentException e) {
      throw ConfigException.rule(
          "endpoints", text, "must be HOST:PORT, or a URL with a host and port");
    }
  }

  private static ClientTls tls(Map<String, String> options) {
    try {
      return ClientTls.read(options, Instant::now);
    } catch (TlsException e) {
      throw ConfigException.file(e.setting(), e.value(), e.rule());
    }
  }

  /** As in etcdctl, a user is only a name when there is a password beside it. */
  private static void logIn(
      ClientBuilder builder, @Nullable String user, @Nullable String password) {
    if (user == null) {
      return;
    }
    String[] parts = password == null ? user.split(":", 2) : new String[] {user, password};
    if (parts.length < 2 || parts[0].isEmpty()) {
      throw ConfigException.rule(
          "user", parts[0], "must be name:password, or --password must be set");
    }
    builder.user(parts[0], parts[1]);
  }

  /** The client. Pass its failures to {@link #explain}, or its futures to {@link #await}. */
  public MooringClient client() {
    return client;
  }

  /** The client's transport, for what only etcd's own messages can say. */
  public Transport transport() {
    return Internals.transport(client);
  }

  /** The TLS of the connections; null without. */
  public @Nullable ClientTls tls() {
    return tls;
  }

  /** The request for a token of the given user, for calls over HTTP; null without a user. */
  public @Nullable AuthenticateRequest login() {
    return login;
  }

  /** The URLs of the given endpoints. */
  public List<String> endpoints() {
    return endpoints.stream().map(Endpoint::toString).toList();
  }

  /** Sends one of etcd's messages, and waits as {@link #await} does. */
  public <Q extends MessageLite, R extends MessageLite> R call(Rpc<Q, R> rpc, Q request) {
    return await(transport().call(Call.of(rpc, request)));
  }

  /** Calls with a timeout of its own, such as for a hash of the whole store. */
  public <Q extends MessageLite, R extends MessageLite> R call(
      Rpc<Q, R> rpc, Q request, Duration timeout) {
    return await(transport().call(Call.of(rpc, request).timeout(timeout)));
  }

  /**
   * Waits for a future of the client.
   *
   * @throws UnavailableException when it fails, but may succeed later
   * @throws StartException when the cluster refuses it for good
   */
  public <T> T await(CompletableFuture<T> future) {
    try {
      return BlockingClient.await(future);
    } catch (MooringException e) {
      throw explain(e);
    }
  }

  /** Waits for some time. */
  public void pause(long ms) {
    CompletableFuture<Boolean> over = new CompletableFuture<>();
    transport().schedule(TimeUnit.MILLISECONDS.toNanos(ms), () -> over.complete(true));
    await(over);
  }

  /** Returns the exception that {@link #await} throws. For TLS it takes another connection. */
  public StartException explain(MooringException failure) {
    return explain(failure, endpoints);
  }

  /** Like {@link #explain(MooringException)}, for a call that went to one member. */
  public StartException explain(MooringException failure, String url) {
    return explain(failure, List.of(endpoint(url)));
  }

  private StartException explain(MooringException failure, List<Endpoint> called) {
    String text = String.valueOf(failure.getMessage());
    StatusException refusal = StatusException.in(failure);
    if (refusal != null && refusal.code() == Code.UNIMPLEMENTED.number()) {
      return new StartException(text);
    }
    return switch (failure.reason()) {
      case INVALID_REQUEST, COMPACTED, UNAUTHENTICATED, PERMISSION_DENIED, INTERRUPTED ->
          new StartException(text);
      case UNAVAILABLE ->
          new UnavailableException(refusal == null ? unreachable(failure, text, called) : text);
      default -> new UnavailableException(text);
    };
  }

  private String unreachable(MooringException failure, String text, List<Endpoint> called) {
    if (wasCutOff(failure)) {
      return diagnose(called, text);
    }
    return endpointsGiven
        ? text
        : text + "; start a member with mooring, or specify running members with --endpoints";
  }

  /**
   * Whether a port has accepted a connection that has then failed, as it does when TLS is wrong.
   */
  private static boolean wasCutOff(Throwable failure) {
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    return !(root instanceof MooringException
        || root instanceof ConnectException
        || root instanceof UnknownHostException);
  }

  private String diagnose(List<Endpoint> called, String otherwise) {
    for (Endpoint endpoint : called) {
      String cause =
          endpoint.socketPath() == null
              ? TlsDiagnosis.explain(endpoint.host(), endpoint.port(), tls)
              : null;
      if (cause != null) {
        return endpoint + ": " + cause;
      }
    }
    return otherwise;
  }

  @Override
  public void close() {
    client.close();
  }
}
