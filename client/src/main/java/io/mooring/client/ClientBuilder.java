package io.mooring.client;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.api.registry.Regions;
import io.mooring.client.internal.ClientSettings;
import io.mooring.client.internal.Endpoint;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;

/**
 * Configures and creates a {@link MooringClient}. Only the endpoints are required. Each method
 * throws {@link IllegalArgumentException} for an invalid value. Not thread-safe.
 */
public final class ClientBuilder {

  final ClientSettings settings = new ClientSettings();

  ClientBuilder() {}

  /**
   * Sets the initial endpoints.
   *
   * @param endpoints each is {@code host:port}, an {@code http} or {@code https} URL, {@code
   *     unix:///path}, {@code unixs:///path}, or a comma-separated list of these. An endpoint
   *     without a scheme uses TLS if {@link #tls} is set. The default port is 2379.
   */
  public ClientBuilder endpoints(String... endpoints) {
    return endpoints(List.of(endpoints));
  }

  /** Sets the {@linkplain #endpoints(String...) initial endpoints}. */
  public ClientBuilder endpoints(Collection<String> endpoints) {
    List<String> each =
        endpoints.stream()
            .flatMap(list -> Arrays.stream(list.split(",", -1)))
            .map(String::strip)
            .toList();
    each.forEach(endpoint -> Endpoint.parse(endpoint, false));
    settings.endpoints = each;
    return this;
  }

  /** Sets the {@linkplain #endpoints(String...) initial endpoints} from URLs. */
  public ClientBuilder urls(Collection<URI> urls) {
    return endpoints(urls.stream().map(URI::toString).toList());
  }

  /**
   * Sets whether the client also uses the members' advertised URLs and follows membership changes.
   * The default is true. Disable this if the endpoints are a proxy or tunnel that must not be
   * bypassed. The configured endpoints are never dropped, and a client that uses TLS never adds a
   * plaintext URL. While the client is connected to a read replica, it uses only the configured
   * endpoints.
   */
  public ClientBuilder discoverMembers(boolean discover) {
    settings.discoverMembers = discover;
    return this;
  }

  /**
   * Sets whether the client switches to any cluster at a configured endpoint once its own is gone.
   * The default is false: it switches only to a cluster that has kept one of its members' URLs, as
   * a restore on the same machines does. Enable this if an endpoint is meant to lead to a standby
   * cluster, or to a restore at new addresses.
   */
  public ClientBuilder followAnyCluster(boolean follow) {
    settings.followAnyCluster = follow;
    return this;
  }

  /** Sets the timeout for a call, including all of its retries. The default is 10 s. */
  public ClientBuilder timeout(Duration timeout) {
    settings.timeoutNs = ClientSettings.nanos("the timeout", timeout);
    return this;
  }

  /**
   * Sets how long a member may be unresponsive before the client fails over. This applies while
   * connecting, and to the health check that the client sends when responses are overdue. The
   * default is 2 s.
   */
  public ClientBuilder failoverTimeout(Duration timeout) {
    settings.failoverTimeoutNs = ClientSettings.nanos("the failover timeout", timeout);
    return this;
  }

  /**
   * Sets the credentials. The client authenticates again whenever its token has expired or been
   * invalidated.
   */
  public ClientBuilder user(String name, String password) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("the user name is empty");
    }
    settings.password = Objects.requireNonNull(password, "password");
    settings.user = name;
    return this;
  }

  /** Enables TLS. For {@code https} endpoints, the default is {@link Tls#systemTrust}. */
  public ClientBuilder tls(Tls tls) {
    settings.tls = tls.source();
    return this;
  }

  /**
   * Sets the namespace in which the {@link Registry} registers and discovers instances. The default
   * is {@code default}. Any other namespace keeps its keys under {@code /namespaces/NAME/}. The
   * namespace never affects lock names or the keys passed to other calls.
   *
   * @param name 1 to 63 lowercase letters, digits and hyphens, not starting or ending with a hyphen
   */
  public ClientBuilder namespace(String name) {
    settings.namespace = new NamespaceKeys(name);
    return this;
  }

  /**
   * Sets the {@linkplain Registry#region region} in which the application runs. By default, the
   * client takes it from the first of its endpoints that it finds to have a {@code --region}. Set
   * it if the endpoints are in several regions, because the client tries them in random order. The
   * region does not affect which endpoint the client uses.
   *
   * @param name 1 to 63 lowercase letters, digits and hyphens, not starting or ending with a hyphen
   */
  public ClientBuilder region(String name) {
    if (!Regions.isValidName(name)) {
      throw new IllegalArgumentException("the region " + Regions.NAME_RULE);
    }
    settings.region = name;
    return this;
  }

  /**
   * Sets the TTL of {@link MooringClient#session}, rounded up to whole seconds. The default is 15
   * s.
   */
  public ClientBuilder sessionTtl(Duration ttl) {
    settings.sessionTtlSeconds = ClientSettings.seconds("the session TTL", ttl);
    return this;
  }

  /**
   * Sets the prefix for the marker keys of {@link MooringClient#executeOnce}. The default is {@code
   * /mooring/clients/}, which is under {@code /namespaces/NAME} if a {@link #namespace} is set.
   */
  public ClientBuilder exactlyOncePrefix(String prefix) {
    settings.slotPrefix = KeyRange.checkKey(Bytes.utf8(prefix));
    return this;
  }

  /**
   * Sets the maximum number of pending calls. Additional calls fail immediately with {@code
   * LIMIT_EXCEEDED}. The default is 65,536.
   */
  public ClientBuilder maxPendingCalls(int calls) {
    settings.maxPendingCalls = (int) Op.checkPositive("the number of calls", calls);
    return this;
  }

  /** Sets the maximum response size that the client accepts. The default is 64 MiB. */
  public ClientBuilder maxResponseBytes(int bytes) {
    settings.maxResponseBytes = (int) Op.checkPositive("the size", bytes);
    return this;
  }

  /**
   * Sets the executor that completes futures and runs listeners, for example one that uses virtual
   * threads. The client does not shut it down. A callback that waits for a future needs a second
   * thread from this executor. By default, the client uses a pool that adds threads whenever
   * callbacks block, up to 1,024.
   */
  public ClientBuilder executor(Executor executor) {
    settings.executor = Objects.requireNonNull(executor, "executor");
    return this;
  }

  /**
   * Returns a new client, which connects on its first call.
   *
   * @throws IllegalArgumentException if there are no endpoints, if TLS is enabled but an endpoint
   *     specifies plaintext, or if a TLS file is unusable
   */
  public MooringClient build() {
    return new MooringClient(settings.copy());
  }
}
