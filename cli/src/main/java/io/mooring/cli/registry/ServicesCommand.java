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
      "Lists the instances in the service registry.",
      "",
      "They are those of the console, of any framework. A key that does not decode is named on"
          + " standard error. Only instances with the status UP get traffic. The exit code is 3 if"
          + " NAME has no instance."
    })
public final class ServicesCommand extends ClientCommand {

  @Parameters(arity = "0..1", paramLabel = "NAME", description = "one service [all]")
  private @Nullable String name;

  @Option(
      names = "--catalogue-prefixes",
      order = 10,
      paramLabel = "LIST",
      description = "further LAYOUT=PREFIX, such as go-zero=user.rpc [those of the member]")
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
      throw UsageException.invalid("services: a name must not be empty or have control characters");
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
              "mooring: only the default prefixes are read, since the server does not tell its"
                  + " own; see --catalogue-prefixes");
    }
    warn(catalogue, invocation.err());
    List<Row> rows = rows(catalogue.view());
    if (rows.isEmpty()) {
      String none =
          name == null ? "no service is registered" : "no such service: " + SafeText.of(name);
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
            "a namespace has only the prefixes that begin with /");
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
          "mooring: instances or drains may be missing, since the user may not read "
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
