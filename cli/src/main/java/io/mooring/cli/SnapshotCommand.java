package io.mooring.cli;

import io.mooring.backup.BackupFile;
import io.mooring.backup.BackupStatus;
import io.mooring.backup.DatabaseLoader.Revisions;
import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.bootstrap.BackupRestore;
import io.mooring.member.bootstrap.BackupRestore.Restored;
import io.mooring.net.client.MemberConnection;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

/**
 * The command {@code mooring snapshot}. It works with the snapshot files of etcd, and its flags and
 * output are those of etcd's tools, so that scripts for backups go on unchanged.
 */
public final class SnapshotCommand {

  /** The text of {@code mooring snapshot --help}. */
  public static final String HELP =
      """
      Usage: mooring snapshot save FILE [options]
             mooring snapshot status FILE [-w simple|table|json]
             mooring snapshot restore FILE [options]

        save       stores a snapshot of a running member of Mooring or etcd
        status     checks a snapshot, and shows its hash, revision, number of keys, size and version
        restore    makes a new data directory out of a snapshot of Mooring or etcd. Each member of a
                   new cluster restores the same file, with its own name

      Options of restore:
        --data-dir DIRECTORY                 must hold no member [NAME.mooring]
        --wal-dir DIRECTORY                  for the log, on a disk of its own; must hold no log
        --storage-engine ENGINE              the engine of the new member
        --name NAME                          name of this member [default]
        --initial-cluster NAME=URL,...       all members of the new cluster [this member alone]
        --initial-cluster-token TOKEN        a new one for each restore of the same file
                                             [etcd-cluster]
        --initial-advertise-peer-urls URL    [http://localhost:2380]
        --skip-hash-check                    for a database that was copied out of a data directory
        --bump-revision N                    raises the revision, above all that clients have seen
        --mark-compacted                     needed with --bump-revision: cancels old watches

      """
          + MemberConnection.HELP;

  private static final Set<String> MEMBER_FLAGS =
      Set.of(
          "data-dir",
          "wal-dir",
          "storage-engine",
          "name",
          "initial-cluster",
          "initial-cluster-token",
          "initial-advertise-peer-urls");

  /** Flags of etcdutl for parts that Mooring does not have. */
  private static final Set<String> NOTED_FLAGS = Set.of("initial-memory-map-size");

  private static final long PROGRESS_NS = TimeUnit.SECONDS.toNanos(1);

  private SnapshotCommand() {}

  /**
   * Runs the command.
   *
   * @param arguments the words after {@code snapshot}
   * @param engines names of the available storage engines
   * @param err takes progress and notes
   * @return the exit code
   */
  public static int run(
      List<String> arguments, Set<String> engines, PrintStream out, PrintStream err) {
    String action = arguments.isEmpty() ? "" : arguments.get(0);
    List<String> words = arguments.subList(Math.min(1, arguments.size()), arguments.size());
    return switch (action) {
      case "save" -> SnapshotSave.run(words, System.getenv(), out, err);
      case "status" -> status(words, out);
      case "restore" -> restore(words, engines, out, err);
      default ->
          throw ConfigException.usage(
              "snapshot needs one of: save, status, restore (see mooring snapshot --help)");
    };
  }

  private static int status(List<String> words, PrintStream out) {
    CommandWords parsed = CommandWords.parse("snapshot", words, Set.of("w", "write-out"), Set.of());
    Path file = file("status", parsed);
    String format =
        parsed.flags().getOrDefault("w", parsed.flags().getOrDefault("write-out", "simple"));
    try {
      BackupStatus status = BackupStatus.read(file);
      out.println(
          switch (format) {
            case "simple" -> status.simple();
            case "table" -> status.table();
            case "json" -> status.json();
            default -> throw ConfigException.rule("write-out", format, "simple, table or json");
          });
      return 0;
    } catch (IOException e) {
      throw new StartException("snapshot status: " + file + ": " + e.getMessage());
    }
  }

  private static int restore(
      List<String> words, Set<String> engines, PrintStream out, PrintStream err) {
    Set<String> valued = new HashSet<>(MEMBER_FLAGS);
    valued.addAll(NOTED_FLAGS);
    valued.add("bump-revision");
    CommandWords parsed =
        CommandWords.parse("snapshot", words, valued, Set.of("skip-hash-check", "mark-compacted"));
    Path file = file("restore", parsed);
    Revisions revisions = revisions(parsed);
    NodeConfig config = member(parsed, engines, err);
    long startedNs = System.nanoTime();
    boolean checked = !parsed.isOn("skip-hash-check");
    byte[] digest = digest(file, checked);
    Restored restored = new BackupRestore(config, revisions, progress(err)).run(file, digest);
    out.printf(
        """
        restored %s: %d keys at revision %d in %.1f s
        member %x of cluster %x; start it with --data-dir %s --name %s
        """,
        restored.directory(),
        restored.loaded().state().keyCount(),
        restored.loaded().state().revision(),
        (System.nanoTime() - startedNs) / 1e9,
        restored.identity().memberId(),
        restored.identity().clusterId(),
        config.dataDir(),
        config.name());
    if (!parsed.flags().containsKey("initial-cluster-token")) {
      err.println("note: a second cluster from this file needs another --initial-cluster-token");
    }
    if (restored.loaded().bumped()) {
      err.println(
          "note: etcd has raised the revision of this store with --bump-revision, so HashKV differs"
              + " between etcd and Mooring even though all keys are the same");
    }
    return 0;
  }

  private static Path file(String action, CommandWords parsed) {
    if (parsed.arguments().size() != 1) {
      throw ConfigException.usage("snapshot " + action + " requires exactly one argument");
    }
    Path file = Path.of(parsed.arguments().get(0));
    if (!Files.isRegularFile(file)) {
      throw new StartException("snapshot " + action + ": " + file + ": no such file");
    }
    return file;
  }

  private static Revisions revisions(CommandWords parsed) {
    String text = parsed.flags().getOrDefault("bump-revision", "0");
    boolean marked = parsed.isOn("mark-compacted");
    if (!text.matches("[0-9]{1,18}")) {
      throw ConfigException.rule("bump-revision", text, "must be a number from 0");
    }
    long bump = Long.parseLong(text);
    if (marked != bump > 0) {
      throw ConfigException.usage(
          "--mark-compacted is required if --bump-revision > 0, and disallowed otherwise");
    }
    return new Revisions(bump, marked);
  }

  /** Reads the flags that the new member has in common with the server. */
  private static NodeConfig member(CommandWords parsed, Set<String> engines, PrintStream err) {
    Map<String, String> flags = new HashMap<>(parsed.flags());
    for (String name : NOTED_FLAGS) {
      if (flags.containsKey(name)) {
        err.println(
            "mooring: " + name + " is accepted and has no effect: not applicable to Mooring");
      }
    }
    flags.keySet().retainAll(MEMBER_FLAGS);
    return NodeConfig.read(Settings.resolve(flags, Map.of()), engines);
  }

  private static byte[] digest(Path file, boolean checked) {
    try {
      byte[] digest = BackupFile.digest(file);
      if (checked) {
        BackupFile.checkHash(file, digest);
      }
      return digest;
    } catch (IOException e) {
      throw new StartException("snapshot restore: " + file + ": " + e.getMessage());
    }
  }

  /** Prints the number of loaded changes once a second. */
  private static LongConsumer progress(PrintStream err) {
    long[] printedNs = {System.nanoTime()};
    return changes -> {
      long nowNs = System.nanoTime();
      if (nowNs - printedNs[0] > PROGRESS_NS) {
        printedNs[0] = nowNs;
        err.printf("restoring: %,d changes loaded%n", changes);
      }
    };
  }
}
