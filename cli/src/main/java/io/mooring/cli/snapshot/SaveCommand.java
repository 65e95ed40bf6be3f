package io.mooring.cli.snapshot;

import io.mooring.backup.BackupFile;
import io.mooring.backup.BackupStatus;
import io.mooring.base.StartException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.ConnectionOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.command.Values;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The command {@code mooring snapshot save}. */
@CommandLine.Command(
    name = "save",
    description = {
      "Stores a snapshot of a running member of Mooring or etcd.",
      "",
      "It has every write that was acknowledged before, or the command says that it may be old."
          + " With authentication it needs a user with the role root."
    })
final class SaveCommand implements Command {

  /** How long the member may pause once it has begun to send. Until then it must only respond. */
  private static final Duration SILENCE = Duration.ofMinutes(2);

  @Parameters(
      paramLabel = "FILE",
      description =
          "gets this name when it is complete; or a directory, in which it gets a new name")
  private Path target = Path.of("");

  @Option(
      names = "--keep",
      order = 1,
      paramLabel = "N",
      description =
          "then deletes all but this cluster's N newest backups in the directory [all stay]")
  private @Nullable String keepText;

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Override
  public int run(Invocation invocation) {
    long keep = keepText == null ? 0 : Values.number("keep", keepText, 1, Long.MAX_VALUE);
    if (target.toString().isEmpty()) {
      throw UsageException.invalid("snapshot save: FILE is empty");
    }
    Path path = target.toAbsolutePath();
    boolean intoDirectory = Files.isDirectory(path);
    if (keep > 0 && !intoDirectory) {
      throw UsageException.invalid("snapshot save: --keep needs a directory that exists: " + path);
    }
    BackupSource source;
    try (RemoteCluster cluster = connection.open(invocation)) {
      source = BackupSource.choose(cluster);
    }
    BackupDirectory directory = new BackupDirectory(path, source.clusterId());
    Path file =
        intoDirectory ? directory.fileFor(invocation.clock().instant(), source.revision()) : path;
    try (RemoteCluster member = connection.openAt(invocation, source.endpoint())) {
      BackupSave.run(file, member, invocation.out(), invocation.err(), SILENCE);
    }
    // A balancer may have led the download to another member than the one that was chosen.
    boolean lagging = intoDirectory && verify(file).revision() < source.revision();
    if (!source.upToDate() || lagging) {
      invocation
          .err()
          .printf(
              "mooring: the backup may be old: no leader has confirmed that %s is up to date%s%n",
              source.endpoint(), keep > 0 ? ". So all older backups stay" : "");
    } else if (keep > 0) {
      prune(directory, file, source.revision(), keep, invocation);
    }
    return 0;
  }

  /** Reads the file back. One that is damaged must not count among the backups later. */
  private static BackupStatus verify(Path file) {
    try {
      BackupFile.checkHash(file, BackupFile.digest(file));
      return BackupStatus.read(file);
    } catch (IOException e) {
      Path aside = file.resolveSibling(file.getFileName() + ".damaged");
      Path named = file.toFile().renameTo(aside.toFile()) ? aside : file;
      throw new StartException("snapshot save: " + named + ": " + e.getMessage());
    }
  }

  private static void prune(
      BackupDirectory directory, Path saved, long revision, long keep, Invocation invocation) {
    try {
      BackupDirectory.Pruned pruned = directory.prune(saved, revision, keep);
      pruned.deleted().forEach(file -> invocation.out().println("deleted " + file));
      if (pruned.ahead() > 0) {
        invocation
            .err()
            .printf(
                "mooring: %d earlier backups have a higher revision than the cluster has now, and"
                    + " stay. If it has lost its data, restore one of them%n",
                pruned.ahead());
      }
    } catch (IOException e) {
      throw new StartException("snapshot save: cannot delete old backups: " + e);
    }
  }
}
