package io.mooring.cli.registry;

import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.ServiceName;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The base class of the commands that change an instance's override key: {@code mooring drain},
 * {@code undrain} and {@code weight}.
 */
public abstract class OverrideCommand extends ClientCommand {

  @Parameters(index = "0", paramLabel = "NAME", description = "Service name")
  private String service = "";

  @Parameters(
      index = "1",
      paramLabel = "ID",
      description = "Instance ID, as shown by mooring services")
  private String id = "";

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  /** The {@code mooring drain} command. */
  @CommandLine.Command(
      name = "drain",
      description = {
        "Take an instance out of service until it is undrained.",
        "",
        "The instance keeps running and stays registered with the status DRAINED. Exits with 3 if"
            + " the instance does not exist."
      })
  public static final class Drain extends OverrideCommand {

    @Option(
        names = "--reason",
        order = 1,
        paramLabel = "TEXT",
        description = "Reason for the drain, shown to other operators")
    private String reason = "";

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      String by = invocation.environment().getOrDefault("USER", "");
      return applyChange(cluster, invocation, "drain", overrides -> overrides.drain(reason, by));
    }

    @Override
    String describeOutcome(RemoteCluster cluster, OverrideClient overrides) {
      return "is DRAINED";
    }
  }

  /** The {@code mooring undrain} command. */
  @CommandLine.Command(
      name = "undrain",
      description = {
        "Return a drained instance to service.",
        "",
        "Also clears the drain of an instance that is no longer registered. Exits with 3 if"
            + " neither the instance nor a drain exists."
      })
  public static final class Undrain extends OverrideCommand {

    private static final int SETTLE_ATTEMPTS = 50;
    private static final int SETTLE_PAUSE_MS = 100;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      return applyChange(cluster, invocation, "undrain", OverrideClient::undrain);
    }

    /**
     * Polls the status, because the members move the instance's key shortly after the override
     * changes.
     */
    @Override
    String describeOutcome(RemoteCluster cluster, OverrideClient overrides) {
      for (int attempt = 0; attempt < SETTLE_ATTEMPTS; attempt++) {
        String status = overrides.status();
        if (status == null) {
          return "is not currently registered";
        }
        if (!status.equals("DRAINED")) {
          return "is " + status;
        }
        cluster.pause(SETTLE_PAUSE_MS);
      }
      return "has no operator drain but is still DRAINED; it may have set that status itself";
    }
  }

  /** The {@code mooring weight} command. */
  @CommandLine.Command(
      name = "weight",
      description = {
        "Change an instance's share of traffic.",
        "",
        "Traffic is distributed in proportion to the weights shown by mooring services. Exits"
            + " with 3 if the instance does not exist."
      })
  public static final class Weight extends OverrideCommand {

    @Parameters(
        index = "2",
        paramLabel = "WEIGHT",
        description = "A positive integer, or \"reset\" to restore the registered weight")
    private String weight = "";

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      if (weight.equals("0")) {
        throw UsageException.invalid(
            "weight", weight, "must be at least 1; to stop all traffic, use mooring drain");
      }
      int newWeight =
          weight.equals("reset")
              ? 0
              : (int) OptionValues.number("weight", weight, 1, Integer.MAX_VALUE);
      return applyChange(
          cluster, invocation, "weight", overrides -> overrides.setWeight(newWeight));
    }

    @Override
    String describeOutcome(RemoteCluster cluster, OverrideClient overrides) {
      return weight.equals("reset") ? "reset to its registered weight" : "now has weight " + weight;
    }
  }

  /**
   * Describes the instance's state after the change. The text is printed after the instance's name.
   */
  abstract String describeOutcome(RemoteCluster cluster, OverrideClient overrides);

  /** Applies a change to the instance and prints the resulting state. */
  final int applyChange(
      RemoteCluster cluster,
      Invocation invocation,
      String command,
      Function<OverrideClient, JsonObject> change) {
    if (service.isEmpty() || id.isEmpty()) {
      throw UsageException.invalid(command + ": NAME and ID must not be empty");
    }
    InstanceName name = new InstanceName(new ServiceName(namespace.get(), service), id);
    OverrideClient overrides =
        OverrideClient.of(cluster, name, Instant.now(), timeout(CatalogueHttp.QUORUM_TIMEOUT));
    if (overrides.status() == null
        && !(command.equals("undrain") && overrides.hasOrphanedDrain())) {
      if (Namespaces.reportUnavailable(cluster, namespace.get(), invocation)) {
        return NOT_FOUND;
      }
      invocation.err().println("mooring: " + notFoundMessage(overrides));
      if (overrides instanceof KvOverrideClient) {
        invocation.err().println("mooring: without --user, only the default prefixes are read");
      }
      return NOT_FOUND;
    }
    JsonObject response = change.apply(overrides);
    String line =
        SafeText.of(service) + " " + SafeText.of(id) + " " + describeOutcome(cluster, overrides);
    invocation.out().println(isJsonOutput() ? SafeText.json(response) : line);
    if (response.getValue("warning") instanceof String warning) {
      invocation.err().println("mooring: " + SafeText.message(warning));
    }
    return 0;
  }

  /** Explains what was not found: the instance ID, the service, or possibly the namespace. */
  private String notFoundMessage(OverrideClient overrides) {
    List<String> ids = overrides.instanceIds();
    if (!ids.isEmpty()) {
      return "%s has no instance %s%s"
          .formatted(SafeText.of(service), SafeText.of(id), Hints.choices(id, ids));
    }
    List<String> services = overrides.serviceNames();
    return "namespace %s has no service %s%s"
        .formatted(
            namespace.get().name(),
            SafeText.of(service),
            services.isEmpty() ? "; see --namespace" : Hints.choices(service, services));
  }
}
