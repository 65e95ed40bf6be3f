package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.RangeOptions;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.BlockingClient;
import io.mooring.client.Get;
import io.mooring.client.GetResult;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import java.util.Iterator;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code mooring get} command. */
@CommandLine.Command(
    name = "get",
    description = {
      "Get a key or a range of keys.",
      "",
      "Prints each key and each value on its own line. Non-printable data is quoted, with escapes"
          + " such as \\n and \\xff. Exits with 3 if a single KEY does not exist."
    })
public final class GetCommand extends ClientCommand {

  @Spec private CommandSpec spec = CommandSpec.create();

  @Mixin private RangeOptions keys = new RangeOptions();

  @Option(
      names = "--rev",
      order = 10,
      paramLabel = "N",
      description = "Read the keys as of this revision")
  private String revision = "0";

  @Option(
      names = "--limit",
      order = 11,
      paramLabel = "N",
      description = "Maximum number of keys to return")
  private String limit = "0";

  @Option(
      names = "--sort-by",
      order = 12,
      paramLabel = "FIELD",
      description = "Sort by key, create, modify, version or value (default: key)")
  private String sortBy = "key";

  @Option(
      names = "--order",
      order = 13,
      paramLabel = "ORDER",
      description = "Sort order: ascend or descend (default: ascend)")
  private String order = "ascend";

  @Mixin private ConsistencyOption consistency = new ConsistencyOption();

  @Option(names = "--keys-only", order = 20, description = "Print only the keys")
  private boolean keysOnly;

  @Option(names = "--count-only", order = 21, description = "Print only the number of keys")
  private boolean countOnly;

  @Option(
      names = "--print-value-only",
      order = 22,
      description = "Print only the values; a pipe or file receives the exact bytes")
  private boolean valueOnly;

  @Option(
      names = "--raw",
      order = 23,
      description = "Print only the values, with no trailing newline")
  private boolean raw;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    checkOutputOptions(isJsonOutput());
    KeyRange range = keys.range();
    Get get = request(range);
    boolean single = keys.isSingleKey();
    noteIgnored(invocation, single);
    BlockingClient client = cluster.client().blocking();
    if (countOnly) {
      long count = client.execute(get.countOnly()).count();
      invocation.out().println(isJsonOutput() ? new JsonObject().put("count", count) : count);
      if (count == 0) {
        Namespaces.reportUnknown(cluster, keys.namespace(), invocation);
      }
      return 0;
    }
    // In ascending key order, the read is paginated, so the range can have any size.
    Iterator<KeyValue> found =
        single || !sortBy.equalsIgnoreCase("key") || isDescending()
            ? client.execute(sorted(get)).keyValues().iterator()
            : client.scan(get).iterator();
    // As in etcdctl, an empty range is a success, so only the message is added.
    if (!found.hasNext() && Namespaces.reportUnknown(cluster, keys.namespace(), invocation)) {
      return single ? NOT_FOUND : 0;
    }
    if (single && !found.hasNext()) {
      invocation.err().println("mooring: no such key: " + SafeText.of(range.start().toArray()));
      keys.suggestPrefix(client, this::request, invocation);
      return NOT_FOUND;
    }
    boolean exactBytes = !invocation.host().isStdoutTerminal();
    while (found.hasNext()) {
      print(found.next(), exactBytes, invocation.out());
      if (invocation.out().checkError()) {
        throw new StartupException("get: cannot write to standard output");
      }
    }
    return 0;
  }

  /** Returns this command as a request in a transaction. */
  TxnOperation<GetResult> inTransaction(Invocation invocation, boolean json) {
    checkOutputOptions(json);
    Get get = sorted(request(keys.range()));
    noteIgnored(invocation, keys.isSingleKey());
    if (countOnly) {
      return new TxnOperation<>(
          get.countOnly(),
          result -> JsonObject.of("count", result.count()),
          result -> invocation.out().println(result.count()));
    }
    boolean exactBytes = !invocation.host().isStdoutTerminal();
    PrintStream out = invocation.out();
    // As in etcdctl, --keys-only still prints an empty line for each value.
    Consumer<KeyValue> printer =
        keysOnly
            ? found -> KeyPrinter.printKeyAndValue(found, out)
            : found -> print(found, exactBytes, out);
    return new TxnOperation<>(
        get,
        result ->
            JsonObject.of(
                "count",
                result.count(),
                "kvs",
                result.keyValues().stream().map(this::toJson).toList()),
        result -> result.keyValues().forEach(printer));
  }

  private void checkOutputOptions(boolean json) {
    boolean valuesOnly = valueOnly || raw;
    if (Stream.of(keysOnly, countOnly, valuesOnly).filter(on -> on).count() > 1
        || (valuesOnly && json)) {
      throw UsageException.syntax(
          "--keys-only, --count-only and --print-value-only are mutually exclusive, and"
              + " --print-value-only and --raw do not support JSON output");
    }
  }

  private void noteIgnored(Invocation invocation, boolean single) {
    if (countOnly || single) {
      String reason =
          countOnly ? "--count-only counts all keys" : "only one key is selected; see --prefix";
      Stream.of("--limit", "--sort-by", "--order")
          .filter(spec.commandLine().getParseResult()::hasMatchedOption)
          .forEach(option -> invocation.noteIgnored(option, reason));
    }
    if (valueOnly && raw) {
      invocation.noteIgnored("--print-value-only", "--raw overrides it");
    }
  }

  private Get request(KeyRange range) {
    long readRevision = OptionValues.number("rev", revision, 0, Long.MAX_VALUE);
    long maxKeys = OptionValues.number("limit", limit, 0, Long.MAX_VALUE);
    Get get = Get.of(range);
    get = readRevision == 0 ? get : get.atRevision(readRevision);
    get = maxKeys == 0 ? get : get.limit(maxKeys);
    get = keysOnly ? get.keysOnly() : get;
    return consistency.apply(get);
  }

  private Get sorted(Get get) {
    Get.Sort field =
        switch (sortBy.toLowerCase(Locale.ROOT)) {
          case "key" -> Get.Sort.KEY;
          case "create" -> Get.Sort.CREATE_REVISION;
          case "modify" -> Get.Sort.MOD_REVISION;
          case "version" -> Get.Sort.VERSION;
          case "value" -> Get.Sort.VALUE;
          default ->
              throw UsageException.invalid(
                  "sort-by", sortBy, "must be key, create, modify, version or value");
        };
    return isDescending() ? get.descending(field) : get.ascending(field);
  }

  private boolean isDescending() {
    if (!order.matches("(?i)ascend|descend")) {
      throw UsageException.invalid("order", order, "must be ascend or descend");
    }
    return order.equalsIgnoreCase("descend");
  }

  private JsonObject toJson(KeyValue found) {
    JsonObject object = KeyPrinter.json(found);
    if (keysOnly) {
      object.remove("value");
    }
    return object;
  }

  private void print(KeyValue found, boolean exactBytes, PrintStream out) {
    if (isJsonOutput()) {
      out.println(SafeText.json(toJson(found)));
    } else if (keysOnly) {
      KeyPrinter.printLine(found.key(), out);
    } else if (!valueOnly && !raw) {
      KeyPrinter.printKeyAndValue(found, out);
    } else if (exactBytes) {
      out.writeBytes(found.value().toArray());
      out.print(raw ? "" : "\n");
    } else {
      KeyPrinter.printLine(found.value(), out);
    }
  }
}
