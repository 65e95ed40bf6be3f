package io.mooring.cli.revert;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.revert.KeyChanges.Change;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring history} command. It also works with etcd. */
@CommandLine.Command(
    name = "history",
    description = {
      "List the retained versions of a key, newest first, with their changes.",
      "",
      "The list includes deletions and goes back to the last compaction. Use get --rev to print a"
          + " version in full, and revert to restore it. Exits with 3 if no version is retained."
    })
public final class HistoryCommand extends ClientCommand {

  private static final String COMPACTED =
      "mooring: earlier revisions have been compacted" + KeyChanges.USE_BACKUP;

  @Parameters(
      index = "0",
      paramLabel = "KEY",
      description = "Key to inspect, which may already be deleted")
  private String name = "";

  @Option(
      names = "--limit",
      order = 1,
      paramLabel = "N",
      description = "Maximum number of changes to list, or 0 for all (default: 20)")
  private String limit = "20";

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    long maxChanges = OptionValues.number("limit", limit, 0, Long.MAX_VALUE);
    Bytes key = namespace.key(name);
    KeyChanges changes = new KeyChanges(cluster, key, invocation.err());
    Get count = Get.of(KeyRange.key(key)).countOnly();
    Change change = changes.lastChangeUpTo(cluster.client().blocking().execute(count).revision());
    if (change == null) {
      invocation.err().println("mooring: " + changes.notFoundMessage());
      return NOT_FOUND;
    }
    for (long shown = 0; change != null; shown++) {
      if (maxChanges > 0 && shown == maxChanges) {
        invocation.err().println("mooring: older changes are not shown; use --limit 0 to list all");
        break;
      }
      KeyValue before;
      try {
        before = changes.readAt(change.revision() - 1);
      } catch (MooringException e) {
        if (e.reason() != MooringException.Reason.COMPACTED) {
          throw e;
        }
        show(invocation, key, change, null);
        invocation.err().println(COMPACTED);
        break;
      }
      show(invocation, key, change, before);
      change =
          before == null
              ? changes.lastChangeUpTo(change.revision() - 1)
              : new Change(before.modRevision(), before);
      if (change == null && changes.isCompacted()) {
        invocation.err().println(COMPACTED);
      }
    }
    return 0;
  }

  /**
   * Prints a change. {@code before} is null if the key did not exist or the previous version has
   * been compacted.
   */
  private void show(Invocation invocation, Bytes key, Change change, @Nullable KeyValue before) {
    KeyValue written = change.written();
    String action = written == null ? "delete" : written.version() == 1 ? "create" : "change";
    JsonObject object = JsonObject.of("revision", change.revision(), "action", action);
    SafeText.put(object, "key", key);
    StringBuilder text = new StringBuilder("revision " + change.revision() + ": " + action);
    if (written != null) {
      SafeText.put(object, "value", written.value()).put("version", written.version());
      text.append(", version ").append(written.version());
      if (written.lease() != 0) {
        object.put("lease", Long.toHexString(written.lease()));
        text.append(", lease ").append(Long.toHexString(written.lease()));
      }
    }
    Bytes from = before == null ? null : before.value();
    Bytes to = written == null ? null : written.value();
    text.append(from != null && from.equals(to) ? ", value unchanged" : ValueDiff.lines(from, to));
    print(invocation, text.toString(), object);
  }
}
