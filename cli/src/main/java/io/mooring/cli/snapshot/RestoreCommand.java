package io.mooring.cli.snapshot;

import io.mooring.backup.BackupFile;
import io.mooring.backup.DatabaseLoader.RevisionOptions;
import io.mooring.base.StartupException;
import io.mooring.cli.command.BumpOption;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.process.ProgramInfo;
import io.mooring.config.EngineOptions;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.bootstrap.BackupRestore;
import io.mooring.member.bootstrap.BackupRestore.Restored;
import io.mooring.member.bootstrap.RevisionBump;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring snapshot restore} command. */
@CommandLine.Command(
    name = "restore",
    description = {
      "Restore a backup into a new data directory.",
      "",
      "Restore the same file on every member of the new cluster, each with its own configuration."
    })
final class RestoreCommand implements Command {

  private static final long PROGRESS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  @Parameters(paramLabel = "FILE", description = "Mooring or etcd backup file")
  private Path file = Path.of("");

  @Option(
      names = "--config-file",
      paramLabel = "FILE",
      description =
          "Path to the member's configuration file; MOORING_* environment variables also apply")
  private @Nullable String configFile;

  @Option(
      names = "--data-dir",
      paramLabel = "DIRECTORY",
      description =
          "Data directory to create; must not contain member data (default: NAME.mooring)")
  private @Nullable String dataDir;

  @Option(
      names = "--wal-dir",
      paramLabel = "DIRECTORY",
      description = "Separate directory for the Raft log; must not already contain one")
  private @Nullable String walDir;

  @Option(
      names = "--storage-engine",
      paramLabel = "ENGINE",
      description = "Storage engine of the restored member")
  private @Nullable String engine;

  @Option(
      names = "--engine-option",
      paramLabel = "NAME=VALUE",
      description = "Storage engine option to use during the restore (repeatable)")
  private List<String> engineOptions = new ArrayList<>();

  @Option(
      names = "--name",
      paramLabel = "NAME",
      description = "Name of this member (default: default)")
  private @Nullable String name;

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL,...",
      description = "Initial members of the new cluster (default: only this member)")
  private @Nullable String cluster;

  @Option(
      names = "--initial-cluster-token",
      paramLabel = "TOKEN",
      description =
          "Cluster token; use a new one each time you restore the same backup (default:"
              + " etcd-cluster)")
  private @Nullable String token;

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL",
      description = "Peer URLs of this member (default: http://localhost:2380)")
  private @Nullable String peerUrls;

  @Option(
      names = "--skip-hash-check",
      description =
          "Skip the integrity check; required for a database copied from a data directory")
  private boolean skipHashCheck;

  @Mixin private final BumpOption bump = new BumpOption();

  @Option(
      names = "--mark-compacted",
      description = "Also discard the restored history; requires a bumped revision")
  private boolean markCompacted;

  /** Accepted for etcdutl compatibility. It does not apply to Mooring. */
  @Option(names = "--initial-memory-map-size", hidden = true)
  private @Nullable String mapSize;

  @Override
  public int run(Invocation invocation) {
    PrintStream out = invocation.out();
    PrintStream err = invocation.err();
    checkIsBackup();
    RevisionBump chosenBump = parseBump();
    if (mapSize != null) {
      err.println(
          "mooring: initial-memory-map-size is accepted but has no effect:"
              + " not applicable to Mooring");
    }
    NodeConfig config = readConfig(invocation.environment());
    invocation.warnAboutUnknownSettings(config);
    noteOptionsOfOtherEngines(config, invocation);
    long startedNs = System.nanoTime();
    byte[] digest = digestAndVerify();
    // Several members restore separately and must agree on the revision, so they can't use a clock.
    boolean singleMember = config.cluster().members().size() == 1;
    RevisionBump defaultBump =
        singleMember
            ? RevisionBump.byClock(invocation.clock().instant())
            : RevisionBump.by(RevisionBump.DEFAULT);
    RevisionOptions revisions =
        new RevisionOptions(
            Objects.requireNonNullElse(chosenBump, defaultBump)::resumeAt, markCompacted);
    BackupRestore restore = new BackupRestore(config, revisions, progress(err));
    if (restore.joinsLater()) {
      out.printf(
          """
          nothing to restore: %s is not an initial member, and joins the restored cluster at startup
          run the restore on %s; if one of them is lost, first update initial-cluster on all hosts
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
        restored.loaded().savedRevision(),
        (System.nanoTime() - startedNs) / 1e9,
        restored.identity().memberId(),
        restored.identity().clusterId(),
        startFlags(config));
    if (restored.loaded().state().revision() > restored.loaded().savedRevision()) {
      err.printf(
          "note: the store resumes at revision %s; for an exact copy, pass --bump-revision 0%n",
          restored.loaded().state().revision());
    }
    if (configFile == null && singleMember) {
      err.println(
          "note: this is a single-member cluster; for more members, pass --config-file or"
              + " --initial-cluster");
    }
    if (chosenBump == null && !singleMember) {
      err.println(
          "note: if you have restored this backup or a newer one before, pass a larger"
              + " --bump-revision on every member, or the new cluster reuses that one's revisions");
    } else if (chosenBump != null && token == null) {
      err.println(
          "note: to restore a second cluster from this backup, use a different"
              + " --initial-cluster-token");
    }
    if (restored.loaded().historyDropped()) {
      err.println(
          "note: the history in this backup has gaps and was compacted; if the backup came from a"
              + " corrupt store, keys may be missing");
    }
    if (restored.loaded().bumped()) {
      err.println(
          "note: etcd increased this store's revision with --bump-revision, so HashKV differs"
              + " between etcd and Mooring even though all keys are the same");
    }
    return 0;
  }

  /**
   * Reports options for other engines, but only if they were given as flags. A configuration file
   * may legitimately contain options for all engines.
   */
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

  private @Nullable RevisionBump parseBump() {
    RevisionBump chosen = bump.parse();
    if (markCompacted && chosen != null && chosen.resumeAt(0) == 0) {
      throw UsageException.syntax("--mark-compacted is disallowed with --bump-revision 0");
    }
    return chosen;
  }

  /** Builds the restored member's configuration from the options that are also server flags. */
  private NodeConfig readConfig(Map<String, String> environment) {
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
    boolean useEnvironment = configFile != null || Settings.hasMooringVariable(environment);
    Settings settings = Settings.resolve(flags, useEnvironment ? environment : Map.of());
    NodeConfig config = NodeConfig.readOffline(settings, ProgramInfo.engineNames());
    if (config.cluster().srv() != null || config.cluster().discovery() != null) {
      throw UsageException.invalid(
          "snapshot restore: member discovery is not supported; instead of the configuration"
              + " file, pass --initial-cluster, --name, --data-dir and"
              + " --initial-advertise-peer-urls");
    }
    return config;
  }

  private void checkIsBackup() {
    try {
      BackupFile.checkIsBackup(file);
    } catch (IOException e) {
      throw fileError(e);
    }
  }

  private StartupException fileError(IOException fault) {
    return new StartupException("snapshot restore: " + file + ": " + fault.getMessage());
  }

  private byte[] digestAndVerify() {
    try {
      byte[] digest = BackupFile.digest(file);
      if (!skipHashCheck) {
        BackupFile.checkHash(file, digest);
      }
      return digest;
    } catch (IOException e) {
      throw fileError(e);
    }
  }

  /** Returns a callback that prints the number of loaded changes once per second. */
  private static LongConsumer progress(PrintStream err) {
    long[] printedNs = {System.nanoTime()};
    return changes -> {
      long nowNs = System.nanoTime();
      if (nowNs - printedNs[0] > PROGRESS_INTERVAL_NS) {
        printedNs[0] = nowNs;
        err.printf(Locale.ROOT, "restoring: %,d changes loaded%n", changes);
      }
    };
  }
}
