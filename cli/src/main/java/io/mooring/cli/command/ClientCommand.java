package io.mooring.cli.command;

import io.mooring.api.error.EtcdError;
import io.mooring.base.StartupException;
import io.mooring.client.MooringException;
import io.mooring.client.internal.StatusException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that makes a few calls to a running cluster, and prints text or JSON. */
public abstract class ClientCommand implements Command {

  /** The exit code if the requested key or service does not exist. */
  protected static final int NOT_FOUND = 3;

  /** The exit code if a write was sent but no response arrived. */
  private static final int OUTCOME_UNKNOWN = 4;

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  @Option(
      names = {"-w", "--write-out"},
      order = 90,
      paramLabel = "FORMAT",
      description = "Output format: simple, or json for one object per line (default: simple)")
  private String format = "simple";

  @Option(
      names = "--command-timeout",
      order = 120,
      paramLabel = "DURATION",
      description = "Timeout for each request, such as 500ms or 1m (default: 10s)")
  private @Nullable String timeout;

  /** Accepted by every command, because etcdctl scripts pass it to all of them. */
  @Option(names = "--dial-timeout", hidden = true)
  private @Nullable String dialTimeout;

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  /**
   * Validates the remaining arguments and runs the command. The client does not connect until the
   * first call.
   *
   * @return the exit code
   * @throws MooringException if a call fails
   */
  protected abstract int run(RemoteCluster cluster, Invocation invocation);

  /**
   * Translates an etcd error into a command-specific message that suggests a fix.
   *
   * @param cluster for additional calls, such as to list the existing names
   * @return the message, or null to use the server's text
   */
  protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
    return null;
  }

  /** Prints a result as text or JSON, depending on {@code --write-out}. */
  protected final void print(Invocation invocation, String plainText, JsonObject object) {
    invocation.out().println(isJsonOutput() ? SafeText.json(object) : plainText);
  }

  /** Returns whether JSON output was requested. */
  protected final boolean isJsonOutput() {
    return format.equals("json");
  }

  /** Returns whether this command's non-JSON output is a table. */
  protected boolean printsTable() {
    return false;
  }

  /** Returns the value of {@code --command-timeout}, or the given default if it is not set. */
  protected final Duration timeout(Duration defaultTimeout) {
    return timeout == null ? defaultTimeout : OptionValues.duration("command-timeout", timeout);
  }

  /** Returns whether this command uses {@link #dialTimeout}. */
  protected boolean usesDialTimeout() {
    return false;
  }

  /** Returns how long to wait for a member's first response. */
  protected final Duration dialTimeout() {
    return dialTimeout == null
        ? DEFAULT_TIMEOUT
        : OptionValues.duration("dial-timeout", dialTimeout);
  }

  @Override
  public final int run(Invocation invocation) {
    if (!format.matches("simple|table|json")) {
      throw UsageException.invalid("write-out", format, "must be simple or json");
    }
    // etcdctl's "table" is accepted, since the commands that have rows print a table anyway.
    if (format.equals("table") && !printsTable()) {
      invocation.noteIgnored("--write-out table", "this command has no table output");
    }
    if (dialTimeout != null && !usesDialTimeout()) {
      invocation.noteIgnored("--dial-timeout", "--command-timeout includes the time to connect");
    }
    try (RemoteCluster cluster = connection.open(invocation, timeout(DEFAULT_TIMEOUT))) {
      try {
        return run(cluster, invocation);
      } catch (MooringException e) {
        if (e.reason() != MooringException.Reason.OUTCOME_UNKNOWN) {
          throw toCommandError(e, cluster);
        }
        invocation.err().println("mooring: " + SafeText.message(String.valueOf(e.getMessage())));
        return OUTCOME_UNKNOWN;
      }
    }
  }

  private StartupException toCommandError(MooringException cause, RemoteCluster cluster) {
    for (EtcdError error : EtcdError.values()) {
      String text = StatusException.is(cause, error) ? explain(error, cluster) : null;
      if (text != null) {
        return new StartupException(text);
      }
    }
    return cluster.explain(cause);
  }
}
