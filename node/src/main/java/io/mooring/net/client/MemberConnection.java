package io.mooring.net.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.StatusResponse;
import io.mooring.base.MemberUrl;
import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.eventloop.VertxLoop;
import io.mooring.net.client.MemberClient.RefusedException;
import io.mooring.net.dial.ConnectFailure;
import io.mooring.net.tls.ClientTls;
import io.mooring.net.tls.TlsDiagnosis;
import io.mooring.net.tls.TlsException;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.net.ConnectException;
import java.net.URI;
import java.net.UnknownHostException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The connection of a command to a running member, of Mooring or etcd. Its options and their
 * environment variables are those of etcdctl. The calls block.
 */
public final class MemberConnection implements AutoCloseable {

  /** The options; all have values. */
  public static final Set<String> OPTIONS =
      Set.of("endpoints", "user", "password", "cacert", "cert", "key");

  private static final long LIMIT_SECONDS = 30;

  /** A change of users invalidates tokens with this text. A new login helps. */
  private static final String OLD_TOKEN = "revision of auth store is old";

  private final Vertx vertx;
  private final List<URI> members;
  private final @Nullable ClientTls tls;
  private final @Nullable String user;
  private final @Nullable String password;

  /** Whether a call has failed since the last connection, and may work with another member. */
  private boolean failed;

  // The timers of every() read these on the event loop.
  private volatile MemberClient client;
  private volatile URI url;
  private volatile @Nullable String token;

  private MemberConnection(Map<String, String> options) {
    user = options.get("user");
    password = options.get("password");
    String endpoints = options.getOrDefault("endpoints", "127.0.0.1:2379");
    List<URI> urls = Stream.of(endpoints.split(",", -1)).map(MemberConnection::endpoint).toList();
    boolean secure = "https".equals(urls.get(0).getScheme()) || options.containsKey("cacert");
    tls = secure ? tls(options) : null;
    String scheme = secure ? "https://" : "http://";
    members = urls.stream().map(each -> URI.create(scheme + each.getRawAuthority())).toList();
    url = members.get(0);
    vertx = Vertx.vertx(VertxLoop.options());
    client = newClient();
  }

  private MemberClient newClient() {
    return tls == null ? new MemberClient(vertx) : new MemberClient(vertx, tls.options());
  }

  /**
   * Connects to a member, and logs in if there is a user.
   *
   * @param flags of the command; they win over the environment
   * @throws StartException when the member does not answer, or refuses the user
   */
  public static MemberConnection open(Map<String, String> flags, Map<String, String> environment) {
    MemberConnection connection = prepare(flags, environment);
    try {
      connection.logIn();
      return connection;
    } catch (RuntimeException e) {
      connection.close();
      throw e;
    }
  }

  /** The same for a member that may not run yet. The caller logs in. */
  public static MemberConnection prepare(
      Map<String, String> flags, Map<String, String> environment) {
    Map<String, String> options = new HashMap<>();
    for (String name : OPTIONS) {
      String set = environment.get("ETCDCTL_" + name.toUpperCase(Locale.ROOT));
      if (set != null && !set.isEmpty()) {
        options.put(name, set);
      }
    }
    options.putAll(flags);
    return new MemberConnection(options);
  }

  /** Returns how many members the command may use. */
  public int endpoints() {
    return members.size();
  }

  /**
   * Ends all calls, and connects again: to the next endpoint, if a call to this one has failed. The
   * caller logs in again.
   */
  public void reconnect() {
    client.close();
    if (failed) {
      failed = false;
      url = members.get((members.indexOf(url) + 1) % members.size());
    }
    client = newClient();
  }

  /**
   * Gets a new token for the user, if there is one. Tokens may expire after some minutes. As in
   * etcdctl, a user is only a name when there is a password beside it.
   */
  public void logIn() {
    if (user == null) {
      return;
    }
    int colon = user.indexOf(':');
    if (password == null && colon < 0) {
      throw ConfigException.rule("user", user, "must be name:password, or --password must be set");
    }
    AuthenticateRequest login =
        AuthenticateRequest.newBuilder()
            .setName(password == null ? user.substring(0, colon) : user)
            .setPassword(password == null ? user.substring(colon + 1) : password)
            .build();
    token =
        call("Auth", "Authenticate", login, AuthenticateResponse.getDefaultInstance()).getToken();
  }

  /** The member, and the user of this connection. */
  public MemberClient.Target target() {
    return new MemberClient.Target(url, token);
  }

  public MemberClient client() {
    return client;
  }

  /**
   * Calls a method of a service of {@code etcdserverpb}.
   *
   * @throws StartException when the member does not answer, or refuses the call
   */
  public <R extends Message> R call(String service, String method, Message request, R reply) {
    return await(client.call(target(), service, method, request, reply));
  }

  /** The same with another time limit, such as for a hash of the whole store. */
  public <R extends Message> R call(
      String service, String method, Message request, R reply, long limitSeconds) {
    return await(client.call(target(), service, method, request, reply), limitSeconds);
  }

  public RangeResponse range(RangeRequest request) {
    return call("KV", "Range", request, RangeResponse.getDefaultInstance());
  }

  /** Returns the newest revision of the cluster, by a linearizable read. */
  public long newestRevision() {
    ByteString any = ByteString.copyFrom(new byte[1]);
    return range(RangeRequest.newBuilder().setKey(any).setCountOnly(true).build())
        .getHeader()
        .getRevision();
  }

  /** Waits for some time. */
  public void pause(long ms) {
    await(vertx.timer(ms, TimeUnit.MILLISECONDS));
  }

  /** Runs a task on the event loop again and again, until the connection is closed. */
  public void every(long periodMs, Runnable task) {
    vertx.setPeriodic(1, periodMs, timer -> task.run());
  }

  /**
   * Waits up to 30 s for a future of this connection.
   *
   * @throws MemberException when it fails, but may succeed later
   * @throws StartException when the member refuses it for good
   */
  public <T> T await(Future<T> future) {
    return await(future, LIMIT_SECONDS);
  }

  private <T> T await(Future<T> future, long limitSeconds) {
    try {
      return future.toCompletionStage().toCompletableFuture().get(limitSeconds, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      String text = address() + ": " + explain(cause);
      if (isFinal(cause)) {
        throw new StartException(text);
      }
      failed = true;
      throw new MemberException(text);
    } catch (TimeoutException e) {
      failed = true;
      throw new MemberException(address() + ": no answer within " + limitSeconds + " s");
    } catch (InterruptedException e) {
      throw new StartException("interrupted");
    }
  }

  /** Returns the cause of a failure, which for TLS takes another connection. */
  private String explain(Throwable cause) {
    boolean connected =
        !(cause instanceof ConnectException
            || cause instanceof UnknownHostException
            || cause instanceof TimeoutException);
    boolean answered = cause instanceof RefusedException;
    String diagnosis =
        connected && !answered
            ? TlsDiagnosis.explain(MemberUrl.host(url), MemberUrl.port(url), tls)
            : null;
    return diagnosis == null ? text(cause) : diagnosis;
  }

  private static boolean isFinal(Throwable cause) {
    return cause instanceof RefusedException refused
        && switch (refused.status()) {
          case INVALID_ARGUMENT -> !String.valueOf(refused.getMessage()).contains(OLD_TOKEN);
          case OUT_OF_RANGE, PERMISSION_DENIED, UNIMPLEMENTED -> true;
          default -> false;
        };
  }

  /**
   * Whether the member answers another call, be it with a refusal. A member that has vanished with
   * its machine does not close the connection.
   */
  public boolean responds(Duration limit) {
    try {
      client
          .call(
              target(),
              "Maintenance",
              "Status",
              StatusRequest.getDefaultInstance(),
              StatusResponse.getDefaultInstance())
          .toCompletionStage()
          .toCompletableFuture()
          .get(limit.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (ExecutionException refused) {
      return true;
    } catch (TimeoutException e) {
      return false;
    } catch (InterruptedException e) {
      throw new StartException("interrupted");
    }
  }

  /** The member as a user names it, without a password that its URL may have. */
  private String address() {
    String authority = url.getRawAuthority();
    return authority.substring(authority.indexOf('@') + 1);
  }

  /** Returns the cause of a failure in words. */
  public static String text(Throwable cause) {
    return ConnectFailure.reason(cause);
  }

  @Override
  public void close() {
    vertx.close();
  }

  private static URI endpoint(String text) {
    try {
      URI url = URI.create(text.contains("://") ? text : "http://" + text);
      if (!MemberUrl.host(url).isEmpty() && MemberUrl.port(url) > 0) {
        return url;
      }
    } catch (IllegalArgumentException e) {
      // Refused below, like an endpoint without a port.
    }
    throw ConfigException.rule("endpoints", text, "must be host:port or a URL with both");
  }

  private static ClientTls tls(Map<String, String> options) {
    try {
      return ClientTls.read(options, Instant::now);
    } catch (TlsException e) {
      throw ConfigException.rule(e.setting(), e.value(), e.rule());
    }
  }
}
