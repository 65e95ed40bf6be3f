package io.mooring.cli.inspect;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.DiagnosticsHttp;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberFormat;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.client.Bytes;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Base64;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring du} command. */
@CommandLine.Command(
    name = "du",
    description = {
      "Show which keys and prefixes use the most space.",
      "",
      "Lists the keys and prefixes one level under PREFIX, largest first. LIVE is the size of the"
          + " current versions, and HISTORY is what a compaction would free. Counts only keys that"
          + " you have permission to read. Press Ctrl-C to cancel the scan."
    })
public final class DuCommand extends ClientCommand {

  private static final List<String> USAGE_FIELDS = List.of("keys", "live_bytes", "history_bytes");

  @Parameters(
      arity = "0..1",
      paramLabel = "PREFIX",
      description = "Prefix to measure (default: all keys)")
  private String prefix = "";

  @Option(
      names = "--limit",
      order = 10,
      paramLabel = "N",
      description = "Maximum number of keys and prefixes to show, up to 1000 (default: 20)")
  private String limit = "20";

  @Override
  protected boolean printsTable() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    Bytes parent = OptionValues.bytes("PREFIX", prefix);
    JsonObject query =
        JsonObject.of("prefix", Base64.getEncoder().encodeToString(parent.toArray()))
            .put("limit", OptionValues.number("limit", limit, 1, 1000));
    JsonObject result;
    try (Progress progress = new Progress(invocation)) {
      result = DiagnosticsHttp.call(cluster, invocation, "usage", query, progress);
    }
    if (result.getBoolean("compacted")) {
      invocation.printError(
          "the store was compacted during the scan, so the history sizes may be too large");
    }

    TextTable table = new TextTable("PREFIX OR KEY", "KEYS", "LIVE", "HISTORY");
    JsonObject total = result.getJsonObject("total");
    JsonObject others = total.copy();
    JsonArray children = result.getJsonArray("children");
    for (int i = 0; i < children.size(); i++) {
      JsonObject child = children.getJsonObject(i);
      Bytes name = parent.concat(Bytes.of(Base64.getDecoder().decode(child.getString("name"))));
      USAGE_FIELDS.forEach(
          count -> others.put(count, others.getLong(count) - child.getLong(count)));
      if (isJsonOutput()) {
        String kind = child.getBoolean("is_prefix") ? "prefix" : "key";
        printJson(invocation, SafeText.put(new JsonObject(), kind, name), child);
      } else {
        table.addEscaped(row(SafeText.of(name.toArray()), child));
      }
    }
    if (isJsonOutput()) {
      printJson(invocation, JsonObject.of("total", true), total);
    } else {
      if (USAGE_FIELDS.stream().anyMatch(count -> others.getLong(count) > 0)) {
        table.add(row("(others)", others));
      }
      table.add(row("(total)", total));
      invocation.out().print(table);
    }
    return 0;
  }

  private static void printJson(Invocation invocation, JsonObject object, JsonObject usage) {
    USAGE_FIELDS.forEach(count -> object.put(count, usage.getLong(count)));
    invocation.out().println(SafeText.json(object));
  }

  private static List<String> row(String name, JsonObject usage) {
    return List.of(
        name,
        Long.toString(usage.getLong("keys")),
        MemberFormat.scaledSize(usage.getLong("live_bytes")),
        MemberFormat.scaledSize(usage.getLong("history_bytes")));
  }

  /** Prints progress to standard error once per second; on a terminal, it overwrites one line. */
  private static final class Progress implements Consumer<JsonObject>, AutoCloseable {

    private static final long INTERVAL_MS = 1_000;

    private final Invocation invocation;
    private long lastPrintedMs;

    /** The length of the line that is currently on the terminal. */
    private int shownLength;

    Progress(Invocation invocation) {
      this.invocation = invocation;
      this.lastPrintedMs = invocation.clock().millis();
    }

    @Override
    public void accept(JsonObject progress) {
      long nowMs = invocation.clock().millis();
      if (nowMs - lastPrintedMs < INTERVAL_MS) {
        return;
      }
      lastPrintedMs = nowMs;
      String line =
          "Scanning %s: %s%% (%s so far)"
              .formatted(
                  progress.getString("scanning"),
                  progress.getLong("percent"),
                  MemberFormat.scaledSize(progress.getLong("bytes")));
      if (invocation.host().isStdoutTerminal()) {
        replaceLine(line);
      } else {
        invocation.err().println(line);
      }
    }

    private void replaceLine(String line) {
      invocation.err().print("\r" + " ".repeat(shownLength) + "\r" + line);
      invocation.err().flush();
      shownLength = line.length();
    }

    @Override
    public void close() {
      if (shownLength > 0) {
        replaceLine("");
      }
    }
  }
}
