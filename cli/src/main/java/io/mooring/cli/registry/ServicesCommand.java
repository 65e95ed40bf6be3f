package io.mooring.cli.registry;

import io.mooring.api.error.EtcdError;
import io.mooring.base.StartupException;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.registry.RemoteCatalogue.Consistency;
import io.mooring.client.MooringException;
import io.mooring.config.CatalogueSettings;
import io.mooring.config.catalogue.Source;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring services} command. */
@CommandLine.Command(
    name = "services",
    description = {
      "List the instances in the service registry.",
      "",
      "Lists the instances of all supported frameworks, as the console does. Keys that cannot be"
          + " decoded are reported on standard error. Only instances with the status UP receive"
          + " traffic. Exits with 3 if NAME has no instances or the namespace does not exist."
          + " Without a quorum, it prints a member's last known list and exits with 1.",
      "",
      "To find out why an instance disappeared, use --departed. To find out who depends on a"
          + " service, use --watchers."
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

  @Option(
      names = "--departed",
      order = 9,
      description = "List the instances that have recently left, with the time and the cause")
  private boolean departed;

  @Option(
      names = "--watchers",
      order = 9,
      description = "List the clients that watch NAME; those that poll or use DNS are not listed")
  private boolean watchers;

  @Mixin private NamespaceOption namespace = new NamespaceOption();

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
    if (departed || watchers) {
      if (prefixes != null) {
        invocation.noteIgnored("--catalogue-prefixes", "the member's own catalog is listed");
      }
      return watchers ? listWatchers(cluster, invocation) : listDepartures(cluster, invocation);
    }
    Optional<List<String>> extraPrefixes =
        prefixes == null
            ? CatalogueHttp.fetchPrefixes(cluster)
            : Optional.of(Stream.of(prefixes.split(",", -1)).filter(it -> !it.isEmpty()).toList());
    List<Source> sources = parseSources(extraPrefixes.orElse(List.of()));
    if (prefixes != null) {
      noteIgnoredPrefixes(sources, invocation);
    }
    List<InstanceRow> rows;
    try {
      rows = read(cluster, sources, Consistency.LINEARIZABLE, invocation);
    } catch (MooringException e) {
      if (e.reason() != MooringException.Reason.UNAVAILABLE) {
        throw e;
      }
      print(readLastKnown(cluster, sources, invocation).orElseThrow(() -> e), cluster, invocation);
      invocation.printError(
          "this is a member's last known list, which may be out of date: " + e.getMessage());
      return 1;
    }
    if (rows.isEmpty() && Namespaces.reportUnknown(cluster, namespace.get(), invocation)) {
      return NOT_FOUND;
    }
    if (extraPrefixes.isEmpty()) {
      invocation
          .err()
          .println(
              "mooring: only the default prefixes were read because the server did not report its"
                  + " own; see --catalogue-prefixes");
    }
    print(rows, cluster, invocation);
    // Fetch the notes only if the catalog API has just responded, so that they cannot add a
    // timeout.
    if (name != null && !isJsonOutput() && prefixes == null && extraPrefixes.isPresent()) {
      noteDepartures(cluster, name, rows, invocation);
    }
    return rows.isEmpty() && name != null ? NOT_FOUND : 0;
  }

  @Override
  protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
    return rejection == EtcdError.PERMISSION_DENIED
        ? "permission denied: this user may not read %s in namespace %s"
            .formatted(
                name == null ? "all services" : "service " + SafeText.of(name), namespace.get())
        : null;
  }

  private int listDepartures(RemoteCluster cluster, Invocation invocation) {
    DepartureList list =
        DepartureList.read(cluster, namespace.get(), name, cluster.transport().timeout());
    if (list.isEmpty() && Namespaces.reportUnavailable(cluster, namespace.get(), invocation)) {
      return NOT_FOUND;
    }
    list.print(invocation, isJsonOutput());
    return 0;
  }

  private int listWatchers(RemoteCluster cluster, Invocation invocation) {
    if (name == null || departed) {
      throw UsageException.syntax("--watchers requires NAME, and cannot be used with --departed");
    }
    WatcherList list =
        WatcherList.read(cluster, new ServiceName(namespace.get(), name), invocation);
    if (list.isEmpty() && Namespaces.reportUnknown(cluster, namespace.get(), invocation)) {
      return NOT_FOUND;
    }
    list.print(invocation, isJsonOutput());
    return list.isComplete() ? 0 : 1;
  }

  private void noteDepartures(
      RemoteCluster cluster, String service, List<InstanceRow> rows, Invocation invocation) {
    try {
      DepartureList.readLatest(cluster, namespace.get(), service, cluster.transport().timeout())
          .printNotes(invocation, rows);
    } catch (MooringException | StartupException unavailable) {
      // The notes are optional, and etcd has no catalog API. --departed reports the error.
    }
  }

  private List<InstanceRow> read(
      RemoteCluster cluster, List<Source> sources, Consistency consistency, Invocation invocation) {
    RemoteCatalogue catalogue =
        RemoteCatalogue.read(cluster, sources, namespace.get(), name, consistency);
    warn(catalogue, invocation.err());
    return rows(catalogue.view());
  }

  /**
   * Returns a member's last known instances without requiring a quorum, or empty if none responds.
   */
  private Optional<List<InstanceRow>> readLastKnown(
      RemoteCluster cluster, List<Source> sources, Invocation invocation) {
    try {
      if (cluster.authenticateRequest() == null) {
        return Optional.of(read(cluster, sources, Consistency.SERIALIZABLE, invocation));
      }
      // Use the catalog API: reading keys requires a token, and issuing one requires a leader.
      Map<String, String> filter = name == null ? Map.of() : Map.of("service", name);
      List<JsonObject> instances =
          CatalogueHttp.list(
              cluster, "instances", namespace.get(), filter, cluster.transport().timeout());
      if (prefixes != null) {
        invocation.noteIgnored("--catalogue-prefixes", "the member's own catalog is listed");
      }
      return Optional.of(instances.stream().map(InstanceRow::fromApi).toList());
    } catch (MooringException | StartupException e) {
      return Optional.empty(); // the caller reports the first failure
    }
  }

  private void print(List<InstanceRow> rows, RemoteCluster cluster, Invocation invocation) {
    Stream<InstanceRow> sorted =
        rows.stream()
            .sorted(Comparator.comparing(InstanceRow::service).thenComparing(InstanceRow::id));
    if (rows.isEmpty()) {
      String none =
          name == null ? "no services are registered" : "no such service: " + SafeText.of(name);
      invocation.err().println("mooring: " + none);
    } else if (isJsonOutput()) {
      sorted.forEach(row -> invocation.out().println(SafeText.json(row.json())));
    } else {
      // Without --region, this metadata key means nothing to Mooring.
      boolean withRegion =
          rows.stream().anyMatch(row -> !row.region().isEmpty())
              && CatalogueHttp.hasRegion(cluster);
      invocation.out().print(InstanceRow.table(sorted.toList(), withRegion));
    }
  }

  private static List<Source> parseSources(List<String> entries) {
    return CatalogueSettings.sources(
        entries,
        rule -> UsageException.invalid("catalogue-prefixes", String.join(",", entries), rule));
  }

  private void noteIgnoredPrefixes(List<Source> sources, Invocation invocation) {
    List<Source> defaults = parseSources(List.of());
    for (Source source : sources) {
      if (!defaults.contains(source) && !source.isFollowedIn(namespace.get().keys())) {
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

  private List<InstanceRow> rows(CatalogueView view) {
    List<InstanceRow> rows = new ArrayList<>();
    for (var services = view.serviceCursor(namespace.get()); services.next(); ) {
      Service service = services.value();
      if (name == null || name.equals(service.name())) {
        for (var instances = service.instances().cursor(); instances.next(); ) {
          rows.add(InstanceRow.of(service.name(), instances.value()));
        }
      }
    }
    return rows;
  }
}
