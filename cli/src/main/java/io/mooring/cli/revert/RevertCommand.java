package io.mooring.cli.revert;

import io.mooring.api.error.EtcdError;
import io.mooring.backup.BackupKeys;
import io.mooring.base.StartupException;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.RangeOptions;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.revert.KeyDifference.Action;
import io.mooring.cli.revert.KeyDifference.Version;
import io.mooring.cli.revert.ProtectedKeys.State;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code mooring revert} command. It also works with etcd. */
@CommandLine.Command(
    name = "revert",
    description = {
      "Revert keys to their previous version, to a revision, or to a backup.",
      "",
      "Without --apply, this is a dry run. Reverting writes new revisions, so watchers see the"
          + " changes. Keys with leases or locks, and Mooring's internal records, are skipped."
          + " Exits with 1 if another client modifies one of the keys concurrently."
    })
public final class RevertCommand extends ClientCommand {

  @Mixin private RangeOptions keys = new RangeOptions();

  @Option(
      names = "--previous",
      order = 10,
      description = "Undo the last change to a single key, including its creation or deletion")
  private boolean previous;

  @Option(
      names = {"--to-revision", "--rev"},
      order = 11,
      paramLabel = "N",
      description = "Revert to the state at this revision")
  private @Nullable String toRevision;

  @Option(
      names = "--from",
      order = 12,
      paramLabel = "FILE",
      description = "Revert to the state in this backup, which also works after compaction")
  private @Nullable Path backup;

  @Option(
      names = "--delete-newer",
      order = 13,
      description = "Also delete keys that did not exist in the earlier state")
  private boolean deleteNewer;

  @Option(
      names = "--apply",
      order = 14,
      description = "Write the changes instead of only showing them")
  private boolean apply;

  private int written;
  private int conflicts;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    if (Stream.of(previous, toRevision != null, backup != null).filter(on -> on).count() != 1) {
      throw UsageException.syntax(
          "revert requires exactly one of --previous, --to-revision and --from");
    }
    if (keys.isEmptyPrefix()) {
      throw UsageException.invalid("the prefix is empty; to select all keys, use '' --from-key");
    }
    KeyRange range = keys.range();
    BlockingClient store = cluster.client().blocking();
    if (previous) {
      return undoLastChange(cluster, invocation);
    }
    State earlier = readEarlier(store, range);
    Iterator<Version> earlierKeys = earlier.scan(range);
    long revision = store.execute(Get.of(range).countOnly()).revision();
    return revert(store, earlier, earlierKeys, revision, invocation);
  }

  private int undoLastChange(RemoteCluster cluster, Invocation invocation) {
    if (!keys.isSingleKey()) {
      throw UsageException.syntax("--previous takes one KEY; for a range, use --to-revision");
    }
    KeyRange range = keys.range();
    BlockingClient store = cluster.client().blocking();
    long revision = store.execute(Get.of(range).countOnly()).revision();
    KeyChanges changes = new KeyChanges(cluster, range.start(), invocation.err());
    KeyChanges.Change last = changes.lastChangeUpTo(revision);
    if (last == null) {
      invocation.err().println("mooring: " + changes.notFoundMessage());
      return NOT_FOUND;
    }
    toRevision = Long.toString(last.revision() - 1);
    deleteNewer = true; // the last change may be the one that created the key
    State earlier = readEarlier(store, range);
    Iterator<Version> earlierKeys = earlier.scan(range);
    invocation.err().println("mooring: the key was last changed at revision " + last.revision());
    return revert(store, earlier, earlierKeys, revision, invocation);
  }

  /**
   * Compares an earlier state with the state at {@code revision}, and prints the differences or
   * reverts them.
   */
  private int revert(
      BlockingClient store,
      State earlier,
      Iterator<Version> earlierKeys,
      long revision,
      Invocation invocation) {
    State current = stateAt(store, revision);
    List<KeyDifference> differences =
        KeyDifference.between(current.scan(keys.range()), earlierKeys, deleteNewer).stream()
            .map(new ProtectedKeys(current, earlier)::protect)
            .toList();
    List<KeyDifference> changes = differences.stream().filter(it -> it.action().writes()).toList();
    differences.stream()
        .filter(it -> !apply || !it.action().writes())
        .forEach(it -> show(invocation, it, it.action().label()));
    noteUntouched(differences, invocation.err());
    if (changes.isEmpty()) {
      invocation.err().println("mooring: nothing to revert");
      if (differences.isEmpty()) {
        keys.suggestPrefix(store, Get::of, invocation);
      }
    } else if (apply) {
      write(store, changes, revision, invocation);
    } else {
      invocation
          .err()
          .println("mooring: dry run; add --apply to change " + formatKeyCount(changes.size()));
    }
    return conflicts == 0 ? 0 : 1;
  }

  private State readEarlier(BlockingClient store, KeyRange range) {
    if (backup == null) {
      return stateAt(
          store, OptionValues.number("to-revision", String.valueOf(toRevision), 1, Long.MAX_VALUE));
    }
    try {
      Predicate<Bytes> shouldRead =
          key -> range.contains(key) || ProtectedKeys.isInternalRecord(key);
      List<Version> versions =
          BackupKeys.read(backup, key -> shouldRead.test(Bytes.of(key.toByteArray()))).stream()
              .map(stored ->
                  new Version(
                      Bytes.of(stored.getKey().toByteArray()),
                      Bytes.of(stored.getValue().toByteArray()),
                      stored.getLease(),
                      stored.getModRevision()))
              .toList();
      return subrange -> versions.stream().filter(it -> subrange.contains(it.key())).iterator();
    } catch (IOException e) {
      throw new StartupException("revert: " + backup + ": " + e.getMessage());
    }
  }

  private static State stateAt(BlockingClient store, long revision) {
    return range -> store.scan(Get.of(range).atRevision(revision)).map(Version::of).iterator();
  }

  private void write(
      BlockingClient store, List<KeyDifference> changes, long revision, Invocation invocation) {
    PrintStream err = invocation.err();
    RevertWriter writer =
        new RevertWriter(
            store,
            change -> {
              written++;
              show(invocation, change, change.action().label());
            },
            change -> {
              conflicts++;
              show(invocation, change, "conflict");
            });
    try {
      writer.write(changes);
    } catch (MooringException e) {
      // If the failed write was actually applied, repeating --previous would undo the revert.
      String retryOptions =
          previous
              ? " with --to-revision " + toRevision + " --delete-newer instead of --previous"
              : "";
      err.printf(
          "mooring: stopped after %s of %s; it is safe to run the command again%s%n",
          written, formatKeyCount(changes.size()), retryOptions);
      throw e;
    }
    err.printf(
        "mooring: reverted %s of %s; the previous state is at revision %s%n",
        written, formatKeyCount(changes.size()), revision);
    if (conflicts > 0) {
      err.printf(
          "mooring: another client modified %s concurrently; run again without --apply to"
              + " review%n",
          formatKeyCount(conflicts));
    }
  }

  private static void noteUntouched(List<KeyDifference> differences, PrintStream err) {
    for (Action action : Action.values()) {
      long number = differences.stream().filter(it -> it.action() == action).count();
      String keys = formatKeyCount(number);
      String note =
          switch (action) {
            case RESTORE, CHANGE, DELETE -> null;
            case KEEP -> "keeping " + keys + " created since then; see --delete-newer";
            case SKIP_LEASED -> "skipping " + keys + " with a lease";
            case SKIP_OWN -> "skipping " + keys + " managed by Mooring";
            case SKIP_LOCKED -> "skipping " + keys + " with a current or earlier Consul lock";
            case SKIP_UNCHECKED ->
                "skipping " + keys + " in Consul KV: checking for locks requires the root role";
          };
      if (note != null && number > 0) {
        err.println("mooring: " + note);
      }
    }
  }

  private static String formatKeyCount(long keys) {
    return keys == 1 ? "1 key" : keys + " keys";
  }

  private void show(Invocation invocation, KeyDifference difference, String actionLabel) {
    JsonObject object = SafeText.put(JsonObject.of("action", actionLabel), "key", difference.key());
    String text = actionLabel + " " + SafeText.of(difference.key().toArray());
    if (difference.action().writes() && !actionLabel.equals("conflict")) {
      Bytes current = difference.current();
      Bytes earlier = difference.earlier();
      if (current != null) {
        SafeText.put(object, "current", current);
      }
      if (earlier != null) {
        SafeText.put(object, "value", earlier);
      }
      text += ValueDiff.lines(current, earlier);
    }
    print(invocation, text, object);
  }

  @Override
  protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
    return switch (rejection) {
      case COMPACTED ->
          backup == null && toRevision != null
              ? "revision " + toRevision + " has been compacted; use a backup: --from FILE"
              : "a compaction interrupted the read; run the command again";
      case FUTURE_REVISION ->
          "revision %s is in the future; the current revision is %s"
              .formatted(toRevision, cluster.await(cluster.client().cluster().status()).revision());
      default -> null;
    };
  }
}
