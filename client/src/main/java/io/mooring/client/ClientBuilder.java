package io.mooring.client;

import io.mooring.client.internal.Endpoint;
import io.mooring.client.internal.NamespaceKeys;
import io.mooring.client.internal.Settings;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Executor;

/**
 * The settings of a {@link MooringClient}. Only the endpoints are required. Each method throws
 * {@link IllegalArgumentException} for a value that it cannot use. Not safe for several threads.
 */
public final class ClientBuilder {

  final Settings settings = new Settings();

  ClientBuilder() {}

  /**
   * Sets the members to begin with.
   *
   * @param endpoints each {@code host:port}, a URL with {@code http} or {@code https}, {@code
   *     unix:///path} or {@code unixs:///path}, or several of those with commas between them.
   *     Without a scheme, TLS is used if {@link #tls} is set. The default port is 2379.
   */
  public ClientBuilder endpoints(String... endpoints) {
    return endpoints(List.of(endpoints));
  }

  /** Sets the {@linkplain #endpoints(String...) members to begin with}. */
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

  /** Sets the {@linkplain #endpoints(String...) members to begin with}. */
  public ClientBuilder urls(Collection<URI> urls) {
    return endpoints(urls.stream().map(URI::toString).toList());
  }

  /**
   * Sets whether the client also uses the URLs that the members advertise, and follows changes of
   * the cluster. The default is true. Turn it off if the endpoints are a proxy or a tunnel that
   * must not be bypassed. The given endpoints are never forgotten, and a client that uses TLS never
   * adds a URL without.
   */
  public ClientBuilder discoverMembers(boolean discover) {
    settings.discoverMembers = discover;
    return this;
  }

  /** Sets the time for a call with all its attempts. The default is 10 s. */
  public ClientBuilder timeout(Duration timeout) {
    settings.timeoutNs = Settings.nanos("the timeout", timeout);
    return this;
  }

  /**
   * Sets how long a member may be silent before the client leaves it: while it connects, and after
   * a ping that it sends when answers are overdue. The default is 2 s.
   */
  public ClientBuilder failoverTimeout(Duration timeout) {
    settings.failoverNs = Settings.nanos("the failover timeout", timeout);
    return this;
  }

  /** Logs in as a user, and again whenever the token has expired or was invalidated. */
  public ClientBuilder user(String name, String password) {
    if (name.isEmpty()) {
      throw new IllegalArgumentException("the user name is empty");
    }
    settings.password = Objects.requireNonNull(password, "password");
    settings.user = name;
    return this;
  }

  /** Uses TLS. For {@code https} endpoints the default is {@link Tls#systemTrust}. */
  public ClientBuilder tls(Tls tls) {
    settings.tls = tls.source();
    return this;
  }

  /**
   * Sets the namespace in which the {@link Registry} registers and discovers. The default is {@code
   * default}. Any other one has its keys below {@code /namespaces/NAME/}. The keys of other calls,
   * and the names of locks, are never changed.
   *
   * @param name 1 to 63 small letters, digits and inner hyphens
   */
  public ClientBuilder namespace(String name) {
    settings.namespace = new NamespaceKeys(name);
    return this;
  }

  /** Sets the TTL of {@link MooringClient#session}, rounded up to seconds. The default is 15 s. */
  public ClientBuilder sessionTtl(Duration ttl) {
    settings.sessionTtlSeconds = Settings.seconds("the session TTL", ttl);
    return this;
  }

  /**
   * Sets where {@link MooringClient#executeOnce} keeps its keys. The default is {@code
   * /mooring/clients/}, in a {@link #namespace} below {@code /namespaces/NAME}.
   */
  public ClientBuilder exactlyOncePrefix(String prefix) {
    settings.slotPrefix = KeyRange.checkKey(Bytes.utf8(prefix));
    return this;
  }

  /**
   * Sets how many calls may be pending. Further ones fail at once with {@code LIMIT_EXCEEDED}. The
   * default is 65,536.
   */
  public ClientBuilder maxPendingCalls(int calls) {
    settings.maxPendingCalls = (int) Op.checkPositive("the number of calls", calls);
    return this;
  }

  /** Sets the size of the largest response that the client accepts. The default is 64 MiB. */
  public ClientBuilder maxResponseBytes(int bytes) {
    settings.maxResponseBytes = (int) Op.checkPositive("the size", bytes);
    return this;
  }

  /**
   * Sets where futures complete and listeners run, such as on virtual threads. The client does not
   * shut the executor down. A callback that waits for a future needs another thread of it. By
   * default it has a pool that adds a thread whenever callbacks block, up to 1,024.
   */
  public ClientBuilder executor(Executor executor) {
    settings.executor = Objects.requireNonNull(executor, "executor");
    return this;
  }

  /**
   * Returns a new client, whose first call connects.
   *
   * @throws IllegalArgumentException if there is no endpoint, if TLS is set and an endpoint asks
   *     for plaintext, or if a file for TLS is unusable
   */
  public MooringClient build() {
    return new MooringClient(settings.copy());
  }
}
