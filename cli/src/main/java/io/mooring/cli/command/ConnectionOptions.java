package io.mooring.cli.command;

import io.mooring.config.ConfigException;
import io.mooring.member.bootstrap.RemoteCluster;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options of etcdctl for a connection to a running cluster. A mixin of picocli. */
@CommandLine.Command(
    footer =
        "The options of the connection are those of etcdctl, with its environment variables, such"
            + " as ETCDCTL_ENDPOINTS and ETCDCTL_PASSWORD.")
public final class ConnectionOptions extends TlsOptions {

  private static final Duration JOB_TIMEOUT = Duration.ofSeconds(30);

  @Option(
      names = "--endpoints",
      order = 100,
      paramLabel = "URL,...",
      description =
          "members of Mooring or etcd [127.0.0.1:2379, and the others of ./default.cluster]")
  private @Nullable String endpoints;

  @Option(
      names = "--user",
      order = 101,
      paramLabel = "NAME[:PASSWORD]",
      description = "logs in as this user; a terminal asks for a missing password")
  private @Nullable String user;

  @Option(
      names = "--password",
      order = 102,
      paramLabel = "PASSWORD",
      description = "if --user has only the name")
  private @Nullable String password;

  /** Asked for once, even if a command opens several connections. */
  private @Nullable String typedPassword;

  /**
   * Returns the cluster for a command that runs no member, and so has no use for a log.
   *
   * @param timeout for each call
   */
  public RemoteCluster open(Invocation invocation, Duration timeout) {
    RemoteCluster cluster = new RemoteCluster(completeValues(invocation), timeout);
    noteIgnoredTls(invocation, cluster.tls());
    if (password != null && cluster.login() == null) {
      invocation.noteIgnored("--password", "there is no --user");
    }
    return cluster;
  }

  /** Returns one of the cluster's endpoints alone, for calls that must reach the same member. */
  public RemoteCluster openAt(Invocation invocation, String endpoint) {
    Map<String, String> values = completeValues(invocation);
    values.put("endpoints", endpoint);
    return new RemoteCluster(values, JOB_TIMEOUT);
  }

  private Map<String, String> completeValues(Invocation invocation) {
    invocation.host().silenceLog();
    Map<String, String> values = values(invocation.environment());
    values.computeIfAbsent("endpoints", name -> invocation.host().defaultEndpoints().orElse(null));
    String name = values.getOrDefault("user", "");
    if (!name.isEmpty() && !name.contains(":") && !values.containsKey("password")) {
      values.put("password", askPassword(invocation, name));
    }
    return values;
  }

  private String askPassword(Invocation invocation, String name) {
    if (typedPassword == null) {
      String rule = "must be name:password, or ETCDCTL_PASSWORD or --password must be set";
      typedPassword =
          invocation
              .host()
              .askPassword("Password of " + SafeText.of(name) + ": ")
              .orElseThrow(() -> ConfigException.rule("user", name, rule));
    }
    return typedPassword;
  }

  /** Returns the cluster with a timeout that suits a job, which a busy cluster should not fail. */
  public RemoteCluster open(Invocation invocation) {
    return open(invocation, JOB_TIMEOUT);
  }

  @Override
  public Map<String, String> values(Map<String, String> environment) {
    Map<String, String> values = super.values(environment);
    put(values, "endpoints", endpoints, environment);
    put(values, "user", user, environment);
    put(values, "password", password, environment);
    return values;
  }
}
