package io.mooring.cli.snapshot;

import io.mooring.backup.BackupFile;
import io.mooring.backup.DatabaseLoader.Revisions;
import io.mooring.base.StartException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.process.Program;
import io.mooring.config.EngineOptions;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.bootstrap.BackupRestore;
import io.mooring.member.bootstrap.BackupRestore.Restored;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code mooring snapshot restore}. */
@CommandLine.Command(
    name = "restore",
    description = {
      "Makes a new data directory out of a snapshot.",
      "",
      "Each member of a new cluster restores the same file, with its own settings."
    })
final class RestoreCommand implements Command {

  private static final long PROGRESS_NS = TimeUnit.SECONDS.toNanos(1);

  @Parameters(paramLabel = "FILE", description = "a snapshot of Mooring or etcd")
  private Path file = Path.of("");

  @Option(
      names = "--config-file",
      paramLabel = "FILE",
      description = "the member's settings; MOORING_ variables count too, as at a start")
  private @Nullable String configFile;

  @Option(
      names = "--data-dir",
      paramLabel = "DIRECTORY",
      description = "must hold no member [NAME.mooring]")
  private @Nullable String dataDir;

  @Option(
      names = "--wal-dir",
      paramLabel = "DIRECTORY",
      description = "for the log, on a disk of its own; must hold no log")
  private @Nullable String walDir;

  @Option(
      names = "--storage-engine",
      paramLabel = "ENGINE",
      description = "the engine of the new member")
  private @Nullable String engine;

  @Option(
      names = "--engine-option",
      paramLabel = "NAME=VALUE",
      description = "a setting of the engine while it loads; may be repeated")
  private List<String> engineOptions = new ArrayList<>();

  @Option(names = "--name", paramLabel = "NAME", description = "name of this member [default]")
  private @Nullable String name;

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL,...",
      description = "all members of the new cluster [this member alone]")
  private @Nullable String cluster;

  @Option(
      names = "--initial-cluster-token",
      paramLabel = "TOKEN",
      description = "a new one for each restore of the same file [etcd-cluster]")
  private @Nullable String token;

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL",
      description = "of this member [http://localhost:2380]")
  private @Nullable String peerUrls;

  @Option(
      names = "--skip-hash-check",
      description = "for a database that was copied out of a data directory")
  private boolean skipHashCheck;

  @Option(
      names = "--bump-revision",
      paramLabel = "N",
      description = "raises the revision, above all that clients have seen")
  private String bump = "0";

  @Option(
      names = "--mark-compacted",
      description = "needed with --bump-revision: cancels old watches")
  private boolean markCompacted;

  /** A flag of etcdutl for a part that Mooring does not have. */
  @Option(names = "--initial-memory-map-size", hidden = true)
  private @Nullable String mapSize;

  @Override
  public int run(Invocation invocation) {
    PrintStream out = invocation.out();
    PrintStream err = invocation.err();
    checkIsBackup();
    Revisions revisions = revisions();
    if (mapSize != null) {
      err.println(
          "mooring: initial-memory-map-size is accepted and has no effect:"
              + " not applicable to Mooring");
    }
    NodeConfig config = member(invocation.environment());
    invocation.warnOfUnknownSettings(config);
    noteOptionsOfOtherEngines(config, invocation);
    long startedNs = System.nanoTime();
    byte[] digest = digest();
    BackupRestore restore = new BackupRestore(config, revisions, progress(err));
    if (restore.joinsLater()) {
      out.printf(
          """
          nothing to restore: %s is no founder, and joins the restored cluster at its start
          restore on %s; if one of them is gone, correct initial-cluster on all machines first
          """,
          config.name(), String.join(", ", new TreeSet<>(config.cluster().members().keySet())));
      return 0;
    }
    Restored restored = restore.run(file, digest);
    out.printf(
        Locale.ROOT,
        """
        restored %s: %d keys at revision %d in %.1f s
        member %x of cluster %x; start it with %s
        """,
        restored.directory(),
        restored.loaded().state().keyCount(),
        restored.loaded().state().revision(),
        (System.nanoTime() - startedNs) / 1e9,
        restored.identity().memberId(),
        restored.identity().clusterId(),
        startFlags(config));
    if (configFile == null && config.cluster().members().size() == 1) {
      err.println(
          "note: this is a cluster of one; for more, give --config-file or --initial-cluster");
    }
    if (token == null) {
      err.println("note: a second cluster from this file needs another --initial-cluster-token");
    }
    if (restored.loaded().historyDropped()) {
      err.println(
          "note: the history in this file has gaps, so it is compacted;"
              + " if a damaged store has written the file, keys may be missing");
    }
    if (restored.loaded().bumped()) {
      err.println(
          "note: etcd has raised the revision of this store with --bump-revision, so HashKV differs"
              + " between etcd and Mooring even though all keys are the same");
    }
    return 0;
  }

  /** A configuration file may well have options for all engines, so only flags are named. */
  private void noteOptionsOfOtherEngines(NodeConfig config, Invocation invocation) {
    if (engineOptions.isEmpty()) {
      return;
    }
    for (EngineOptions.Entry entry : config.disk().engineOptions().entries()) {
      if (!entry.engine().isEmpty() && !entry.engine().equals(config.engine())) {
        invocation.noteIgnored(
            "--engine-option " + entry.engine() + "." + entry.name(),
            "the engine is " + config.engine());
      }
    }
  }

  private String startFlags(NodeConfig config) {
    return configFile != null && dataDir == null && name == null
        ? "--config-file " + Hints.quote(configFile)
        : "--data-dir %s --name %s"
            .formatted(Hints.quote(config.dataDir().toString()), Hints.quote(config.name()));
  }

  private Revisions revisions() {
    if (!bump.matches("[0-9]{1,18}")) {
      throw UsageException.invalid("bump-revision", bump, "must be a number from 0");
    }
    long added = Long.parseLong(bump);
    if (markCompacted != added > 0) {
      throw UsageException.syntax(
          "--mark-compacted is required if --bump-revision > 0, and disallowed otherwise");
    }
    return new Revisions(added, markCompacted);
  }

  /** Reads the flags that the new member has in common with the server. */
  private NodeConfig member(Map<String, String> environment) {
    Map<String, String> flags = new HashMap<>();
    BiConsumer<String, @Nullable String> set =
        (flag, value) -> flags.compute(flag, (same, old) -> value);
    set.accept("config-file", configFile);
    set.accept("data-dir", dataDir);
    set.accept("wal-dir", walDir);
    set.accept("storage-engine", engine);
    set.accept("engine-option", engineOptions.isEmpty() ? null : String.join("\n", engineOptions));
    set.accept("name", name);
    set.accept("initial-cluster", cluster);
    set.accept("initial-cluster-token", token);
    set.accept("initial-advertise-peer-urls", peerUrls);
    // etcdutl ignores ETCD_ variables, and scripts rely on that on machines that set them.
    boolean asAtStart = configFile != null || Settings.hasOwnVariable(environment);
    Settings settings = Settings.resolve(flags, asAtStart ? environment : Map.of());
    NodeConfig config = NodeConfig.read(settings, Program.engineNames());
    if (config.cluster().srv() != null || config.cluster().discovery() != null) {
      throw UsageException.invalid(
          "snapshot restore: a restore discovers no members; name them with --initial-cluster, and"
              + " set --name, --data-dir and --initial-advertise-peer-urls in place of the file");
    }
    return config;
  }

  private void checkIsBackup() {
    try {
      BackupFile.checkIsBackup(file);
    } catch (IOException e) {
      throw refuse(e);
    }
  }

  private StartException refuse(IOException fault) {
    return new StartException("snapshot restore: " + file + ": " + fault.getMessage());
  }

  private byte[] digest() {
    try {
      byte[] digest = BackupFile.digest(file);
      if (!skipHashCheck) {
        BackupFile.checkHash(file, digest);
      }
      return digest;
    } catch (IOException e) {
      throw refuse(e);
    }
  }

  /** Prints the number of loaded changes once a second. */
  private static LongConsumer progress(PrintStream err) {
    long[] printedNs = {System.nanoTime()};
    return changes -> {
      long nowNs = System.nanoTime();
      if (nowNs - printedNs[0] > PROGRESS_NS) {
        printedNs[0] = nowNs;
        err.printf(Locale.ROOT, "restoring: %,d changes loaded%n", changes);
      }
    };
  }
}
