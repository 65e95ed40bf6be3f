package io.mooring.cli.command;

import io.mooring.member.bootstrap.RemoteCluster;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** A picocli mixin with etcdctl's options for connecting to a running cluster. */
@CommandLine.Command(
    footer =
        "The connection options match etcdctl's and can also be set with its environment"
            + " variables, such as ETCDCTL_ENDPOINTS and ETCDCTL_PASSWORD. They may come before"
            + " the command.")
public final class ConnectionOptions extends CredentialOptions {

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
   * Opens a client for the cluster. Also disables logging, which a command that runs no member does
   * not need.
   *
   * @param timeout the timeout for each call
   */
  public RemoteCluster open(Invocation invocation, Duration timeout) {
    RemoteCluster cluster = new RemoteCluster(prepareValues(invocation), timeout);
    noteIgnoredTls(invocation, cluster.tls());
    if (hasPasswordFlag() && cluster.authenticateRequest() == null) {
      invocation.noteIgnored("--password", "--user is not set");
    }
    return cluster;
  }

  /** Opens a client for a single endpoint, for calls that must all reach the same member. */
  public RemoteCluster openAt(Invocation invocation, String endpoint) {
    Map<String, String> values = prepareValues(invocation);
    values.put("endpoints", endpoint);
    return new RemoteCluster(values, JOB_TIMEOUT);
  }

  private Map<String, String> prepareValues(Invocation invocation) {
    invocation.host().disableLogging();
    Map<String, String> values = valuesWithPassword(invocation);
    values.computeIfAbsent("endpoints", name -> invocation.host().defaultEndpoints().orElse(null));

    return values;
  }

  /** Opens a client with a longer timeout, so that a batch job does not fail on a busy cluster. */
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
