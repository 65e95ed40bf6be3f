package io.mooring.cli.keys;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.RangeOptions;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Delete;
import io.mooring.client.DeleteResult;
import io.mooring.client.Get;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.PrintStream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code mooring del} command. */
@CommandLine.Command(
    name = "del",
    description = {
      "Delete a key or a range of keys, and print the number deleted.",
      "",
      "Exits with 4 if the request was sent but got no response, so it may have been applied."
    })
public final class DelCommand extends ClientCommand {

  @Mixin private RangeOptions keys = new RangeOptions();

  @Option(names = "--prev-kv", order = 10, description = "Also print the deleted keys and values")
  private boolean previous;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    DeleteResult result = cluster.client().blocking().execute(request());
    if (isJsonOutput()) {
      invocation.out().println(SafeText.json(toJson(result)));
    } else {
      print(result, invocation.out());
    }
    if (result.deleted() == 0 && !Namespaces.reportUnknown(cluster, keys.namespace(), invocation)) {
      keys.suggestPrefix(cluster.client().blocking(), Get::of, invocation);
    }
    return 0;
  }

  /** Returns this command as a request in a transaction. */
  TxnOperation<DeleteResult> inTransaction(Invocation invocation) {
    return new TxnOperation<>(request(), this::toJson, result -> print(result, invocation.out()));
  }

  private Delete request() {
    // An unset shell variable produces an empty prefix.
    if (keys.isEmptyPrefix()) {
      throw UsageException.invalid(
          "del: the prefix is empty; to delete all keys, use '' --from-key instead");
    }
    Delete delete = Delete.of(keys.range());
    return previous ? delete.withPrevious() : delete;
  }

  private JsonObject toJson(DeleteResult result) {
    JsonObject object =
        new JsonObject().put("revision", result.revision()).put("deleted", result.deleted());
    if (previous) {
      object.put("previous", result.previous().stream().map(KeyPrinter::json).toList());
    }
    return object;
  }

  private static void print(DeleteResult result, PrintStream out) {
    out.println(result.deleted());
    result.previous().forEach(old -> KeyPrinter.printKeyAndValue(old, out));
  }
}
