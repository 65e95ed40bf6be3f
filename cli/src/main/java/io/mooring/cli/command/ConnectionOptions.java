package io.mooring.cli.command;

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
      paramLabel = "NAME:PASSWORD",
      description = "logs in as this user")
  private @Nullable String user;

  @Option(
      names = "--password",
      order = 102,
      paramLabel = "PASSWORD",
      description = "if --user has only the name")
  private @Nullable String password;

  /**
   * Returns the cluster for a command that runs no member, and so has no use for a log.
   *
   * @param timeout for each call
   */
  public RemoteCluster open(Invocation invocation, Duration timeout) {
    invocation.host().silenceLog();
    Map<String, String> values = values(invocation.environment());
    values.computeIfAbsent("endpoints", name -> invocation.host().defaultEndpoints().orElse(null));
    return new RemoteCluster(values, timeout);
  }

  /** Returns the cluster with a timeout that suits a job, which a busy cluster should not fail. */
  public RemoteCluster open(Invocation invocation) {
    return open(invocation, Duration.ofSeconds(30));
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
