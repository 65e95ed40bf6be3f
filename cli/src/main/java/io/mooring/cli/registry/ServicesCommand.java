package io.mooring.cli.registry;

import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.HealthCheck;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Service;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.Table;
import io.mooring.cli.command.UsageException;
import io.mooring.config.CatalogueSettings;
import io.mooring.config.catalogue.Source;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code mooring services}. */
@CommandLine.Command(
    name = "services",
    description = {
      "List the instances in the service registry.",
      "",
      "Lists the instances of all supported frameworks, as the console does. Keys that cannot be"
          + " decoded are reported on standard error. Only instances with the status UP receive"
          + " traffic. Exits with 3 if NAME has no instances."
    })
public final class ServicesCommand extends ClientCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "NAME",
      description = "Service name (default: all services)")
  private @Nullable String name;

  @Option(
      names = "--catalogue-prefixes",
      order = 10,
      paramLabel = "LIST",
      description =
          "Additional LAYOUT=PREFIX entries to read, such as go-zero=user.rpc (default: the"
              + " member's own)")
  private @Nullable String prefixes;

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  /** An instance with the name of its service. */
  private record Row(String service, Instance instance) {}

  @Override
  protected boolean printsTable() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    if (name != null && (name.isEmpty() || name.chars().anyMatch(Character::isISOControl))) {
      throw UsageException.invalid(
          "services: the name must not be empty or contain control characters");
    }
    Optional<List<String>> added =
        prefixes == null
            ? CatalogueHttp.prefixes(cluster)
            : Optional.of(Stream.of(prefixes.split(",", -1)).filter(it -> !it.isEmpty()).toList());
    List<Source> sources = sources(added.orElse(List.of()));
    if (prefixes != null) {
      noteIgnoredPrefixes(sources, invocation);
    }
    RemoteCatalogue catalogue = RemoteCatalogue.read(cluster, sources, namespace.get(), name);
    if (added.isEmpty()) {
      invocation
          .err()
          .println(
              "mooring: only the default prefixes were read because the server did not report its"
                  + " own; see --catalogue-prefixes");
    }
    warn(catalogue, invocation.err());
    List<Row> rows = rows(catalogue.view());
    if (rows.isEmpty()) {
      String none =
          name == null ? "no services are registered" : "no such service: " + SafeText.of(name);
      invocation.err().println("mooring: " + none);
      return name == null ? 0 : NOT_FOUND;
    }
    if (json()) {
      rows.forEach(row -> invocation.out().println(SafeText.json(object(row))));
    } else {
      Table table = new Table("SERVICE", "ID", "STATUS", "ENDPOINTS", "VERSION", "ZONE", "WEIGHT");
      rows.forEach(row -> table.add(cells(row)));
      invocation.out().print(table);
    }
    return 0;
  }

  private static List<Source> sources(List<String> entries) {
    return CatalogueSettings.sources(
        entries,
        rule -> UsageException.invalid("catalogue-prefixes", String.join(",", entries), rule));
  }

  private void noteIgnoredPrefixes(List<Source> sources, Invocation invocation) {
    List<Source> defaults = sources(List.of());
    for (Source source : sources) {
      if (!defaults.contains(source) && !source.isIn(namespace.get().keys())) {
        invocation.noteIgnored(
            SafeText.of(source.prefix()) + " in --catalogue-prefixes",
            "only prefixes that start with / apply to a namespace");
      }
    }
  }

  private static void warn(RemoteCatalogue catalogue, PrintStream err) {
    for (var skipped = catalogue.view().skipped().cursor(); skipped.next(); ) {
      err.println(
          "mooring: skipped " + SafeText.of(skipped.key()) + ": " + skipped.value().reason());
    }
    if (!catalogue.denied().isEmpty()) {
      err.println(
          "mooring: instances or drains may be missing because the user has no permission to"
              + " read "
              + SafeText.of(String.join(", ", catalogue.denied())));
    }
  }

  private List<Row> rows(CatalogueView view) {
    List<Row> rows = new ArrayList<>();
    for (var services = view.servicesIn(namespace.get()); services.next(); ) {
      Service service = services.value();
      if (name == null || name.equals(service.name())) {
        for (var instances = service.instances().cursor(); instances.next(); ) {
          rows.add(new Row(service.name(), instances.value()));
        }
      }
    }
    rows.sort(Comparator.comparing(Row::service).thenComparing(row -> row.instance.id()));
    return rows;
  }

  private static List<String> cells(Row row) {
    Instance instance = row.instance;
    return List.of(
        row.service,
        instance.id(),
        status(instance),
        String.join(",", instance.urls()),
        instance.version(),
        instance.metadata().getOrDefault("zone", ""),
        Integer.toString(instance.weight()));
  }

  private static String status(Instance instance) {
    return instance.status()
        + instance.checks().stream()
            .filter(
                check -> check.state() == HealthCheck.State.CRITICAL && !check.reason().isEmpty())
            .map(check -> " (" + check.reason() + ")")
            .findFirst()
            .orElse("");
  }

  private static JsonObject object(Row row) {
    Instance instance = row.instance;
    return new JsonObject()
        .put("name", row.service)
        .put("id", instance.id())
        .put("status", instance.status().name())
        .put("endpoints", instance.urls())
        .put("version", instance.version())
        .put("weight", instance.weight())
        .put("metadata", instance.metadata())
        .put("framework", instance.layout().text());
  }
}
