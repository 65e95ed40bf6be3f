package io.mooring.cli.inspect;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.DiagnosticsHttp;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberFormat;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.cli.command.UsageException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The {@code mooring top} command. */
@CommandLine.Command(
    name = "top",
    description = {
      "Show the busiest clients of the cluster, by user and address.",
      "",
      "Rates are averages over the last 10 to 20 seconds, across all members, read replicas"
          + " and APIs except DNS."
          + " RECEIVED is what the cluster received from the client, and SENT is what it sent."
          + " Requires the root role. Exits with 1 if a member did not report its clients.",
      "",
      "With --sort leases, it lists the users who hold the most leases instead. The user - stands"
          + " for leases granted without authentication, or before all members last restarted."
    })
public final class TopCommand extends ClientCommand {

  @Option(
      names = "--sort",
      order = 10,
      paramLabel = "COLUMN",
      description =
          "Sort by bytes, requests, watchers, rejections, connections or leases (default: bytes)")
  private String sort = "bytes";

  @Option(
      names = "--limit",
      order = 11,
      paramLabel = "N",
      description = "Maximum number of clients to show, up to 1000 (default: 20)")
  private String limit = "20";

  @Override
  protected boolean printsTable() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    if (!sort.matches("bytes|requests|watchers|rejections|connections|leases")) {
      throw UsageException.invalid(
          "sort", sort, "must be bytes, requests, watchers, rejections, connections or leases");
    }
    JsonObject query =
        JsonObject.of("sort", sort, "limit", OptionValues.number("limit", limit, 1, 1000));
    if (sort.equals("leases")) {
      printLeaseOwners(cluster, invocation, query);
      return 0;
    }
    JsonObject result = DiagnosticsHttp.call(cluster, invocation, "clients", query, none -> {});

    TextTable table =
        new TextTable(
            "USER",
            "ADDRESS",
            "REQUESTS/S",
            "RECEIVED/S",
            "SENT/S",
            "WATCHERS",
            "REJECTIONS/S",
            "CONNECTIONS");
    JsonArray clients = result.getJsonArray("clients");
    for (int i = 0; i < clients.size(); i++) {
      if (isJsonOutput()) {
        invocation.out().println(SafeText.json(clients.getJsonObject(i)));
      } else {
        table.add(row(clients.getJsonObject(i)));
      }
    }
    if (!isJsonOutput()) {
      invocation.out().print(table);
    }

    JsonArray missing = result.getJsonArray("missing");
    for (int i = 0; i < missing.size(); i++) {
      JsonObject member = missing.getJsonObject(i);
      invocation.printError(
          "member %s %s, so its clients are not included"
              .formatted(SafeText.of(member.getString("member")), member.getString("reason")));
    }
    return missing.isEmpty() ? 0 : 1;
  }

  private void printLeaseOwners(RemoteCluster cluster, Invocation invocation, JsonObject query) {
    List<JsonObject> owners =
        DiagnosticsHttp.call(cluster, invocation, "lease-owners", query, none -> {})
            .getJsonArray("owners")
            .stream()
            .map(JsonObject.class::cast)
            .toList();
    if (isJsonOutput()) {
      owners.forEach(owner -> invocation.out().println(SafeText.json(owner)));
    } else {
      TextTable table = new TextTable("USER", "LEASES");
      owners.forEach(
          it -> table.add(List.of(it.getString("user"), it.getLong("leases").toString())));
      invocation.out().print(table);
    }
  }

  private static List<String> row(JsonObject client) {
    return List.of(
        client.getString("user"),
        client.getString("address"),
        rate(client.getDouble("requests_per_second")),
        MemberFormat.scaledSize(client.getLong("received_bytes_per_second")),
        MemberFormat.scaledSize(client.getLong("sent_bytes_per_second")),
        Long.toString(client.getLong("watchers")),
        rate(client.getDouble("rejections_per_second")),
        Objects.toString(client.getLong("connections"), ""));
  }

  private static String rate(double perSecond) {
    return perSecond == 0 ? "0" : String.format(Locale.ROOT, "%.1f", perSecond);
  }
}
