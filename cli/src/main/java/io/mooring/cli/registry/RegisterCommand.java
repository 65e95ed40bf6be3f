package io.mooring.cli.registry;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring register} command. */
@CommandLine.Command(
    name = "register",
    description = {
      "Register an instance that cannot register itself, such as a database.",
      "",
      "The instance stays registered until it is deregistered, and is UP while its health checks"
          + " pass. Members probe only addresses allowed by their --health-check-networks."
          + " Registering the same ID again replaces the instance."
    })
public final class RegisterCommand extends ClientCommand {

  @Parameters(index = "0", paramLabel = "NAME", description = "Service name")
  private String name = "";

  @Parameters(
      index = "1..*",
      arity = "1..*",
      paramLabel = "ENDPOINT",
      description = "Instance URL, such as postgres://10.0.0.7:5432; list the primary one first")
  private List<String> endpoints = new ArrayList<>();

  @Option(
      names = "--id",
      order = 1,
      paramLabel = "ID",
      description = "Instance ID (default: HOST:PORT)")
  private @Nullable String id;

  @Option(
      names = "--check",
      order = 2,
      paramLabel = "URL",
      description = "Health check URL: http, https, tcp, grpc or grpcs (repeatable)")
  private List<String> urls = new ArrayList<>();

  @Option(
      names = "--interval",
      order = 3,
      paramLabel = "DURATION",
      description = "Interval between health check probes (default: 10s)")
  private @Nullable String interval;

  @Option(
      names = "--timeout",
      order = 4,
      paramLabel = "DURATION",
      description = "Timeout for each health check probe (default: 2s)")
  private @Nullable String timeout;

  @Option(
      names = "--ttl",
      order = 5,
      paramLabel = "DURATION",
      description =
          "Add a TTL check, which must be renewed at /catalogue/v1/renew within this time")
  private @Nullable String ttl;

  @Option(
      names = "--remove-after",
      order = 6,
      paramLabel = "DURATION",
      description =
          "Deregister the instance after a check has been failing for this long (default: never)")
  private @Nullable String removeAfter;

  @Option(
      names = "--meta",
      order = 7,
      paramLabel = "KEY=VALUE",
      description = "Metadata entry, such as zone=eu-1 or weight=10 (repeatable)")
  private Map<String, String> metadata = new TreeMap<>();

  @Option(
      names = "--lease",
      order = 8,
      paramLabel = "ID",
      description = "Attach the instance to this lease (hexadecimal ID)")
  private @Nullable String lease;

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    JsonObject body =
        new JsonObject()
            .put("namespace", namespace.get().name())
            .put("service", name)
            .put("id", id)
            .put("endpoints", new JsonArray(endpoints))
            .put("metadata", new JsonObject(new TreeMap<>(metadata)))
            .put("lease", lease)
            .put("checks", checks());
    JsonObject instance =
        CatalogueHttp.post(cluster, "register", body, timeout(CatalogueHttp.QUORUM_TIMEOUT))
            .getJsonObject("instance");
    if (instance == null) {
      invocation
          .err()
          .println(
              "mooring: the instance was stored, but is not listed because the catalog is full");
      return 1;
    }
    String line = name + " " + instance.getString("id") + " is " + instance.getString("status");
    invocation.out().println(isJsonOutput() ? SafeText.json(instance) : SafeText.of(line));
    return 0;
  }

  private JsonArray checks() {
    if (urls.isEmpty()
        && (interval != null || timeout != null || (removeAfter != null && ttl == null))) {
      throw UsageException.syntax(
          "--interval and --timeout require --check, and --remove-after requires --check or --ttl");
    }
    JsonArray checks = new JsonArray();
    for (String url : urls) {
      checks.add(
          newCheck()
              .put("id", urls.size() == 1 ? null : url)
              .put("url", url)
              .put("interval", millis("interval", interval))
              .put("timeout", millis("timeout", timeout)));
    }
    return ttl == null ? checks : checks.add(newCheck().put("ttl", millis("ttl", ttl)));
  }

  private JsonObject newCheck() {
    return new JsonObject().put("removeAfter", millis("remove-after", removeAfter));
  }

  private static @Nullable String millis(String option, @Nullable String text) {
    return text == null ? null : OptionValues.duration(option, text).toMillis() + "ms";
  }
}
