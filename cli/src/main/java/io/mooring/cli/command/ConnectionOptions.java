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
        "The connection options match etcdctl's and can also be set with its environment"
            + " variables, such as ETCDCTL_ENDPOINTS and ETCDCTL_PASSWORD. They may come before"
            + " the command.")
public final class ConnectionOptions extends LoginOptions {

  private static final Duration JOB_TIMEOUT = Duration.ofSeconds(30);

  @Option(
      names = "--endpoints",
      order = 100,
      paramLabel = "URL,...",
      description =
          "Mooring or etcd endpoints (default: 127.0.0.1:2379, or all members of"
              + " ./default.cluster)")
  private @Nullable String endpoints;

  /**
   * Returns the cluster for a command that runs no member, and so has no use for a log.
   *
   * @param timeout for each call
   */
  public RemoteCluster open(Invocation invocation, Duration timeout) {
    RemoteCluster cluster = new RemoteCluster(completeValues(invocation), timeout);
    noteIgnoredTls(invocation, cluster.tls());
    if (hasPasswordFlag() && cluster.login() == null) {
      invocation.noteIgnored("--password", "--user is not set");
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
    Map<String, String> values = valuesWithPassword(invocation);
    values.computeIfAbsent("endpoints", name -> invocation.host().defaultEndpoints().orElse(null));

    return values;
  }

  /** Returns the cluster with a timeout that suits a job, which a busy cluster should not fail. */
  public RemoteCluster open(Invocation invocation) {
    return open(invocation, JOB_TIMEOUT);
  }

  @Override
  public Map<String, String> values(Map<String, String> environment) {
    Map<String, String> values = super.values(environment);
    put(values, "endpoints", endpoints, environment);
    return values;
  }
}
