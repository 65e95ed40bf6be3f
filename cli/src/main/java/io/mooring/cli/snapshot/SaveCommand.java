package io.mooring.cli.snapshot;

import io.mooring.backup.BackupFile;
import io.mooring.backup.BackupStatus;
import io.mooring.base.StartupException;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.ConnectionOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberFormat;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.snapshot.BackupDirectory.Retention;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring snapshot save} command. */
@CommandLine.Command(
    name = "save",
    description = {
      "Save a backup of a running Mooring or etcd cluster.",
      "",
      "The backup contains every write acknowledged before the command started. If no leader can"
          + " confirm that, the command warns that the backup may be stale. With authentication"
          + " enabled, it requires the root role."
    })
final class SaveCommand implements Command {

  /**
   * How long the member may stall once it has started sending. Before that, it only has to respond
   * to status calls.
   */
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);

  @Parameters(
      paramLabel = "FILE",
      description =
          "Backup file, which appears only once complete; or a directory, in which the file is"
              + " named automatically")
  private Path target = Path.of("");

  @Option(
      names = "--keep",
      order = 1,
      paramLabel = "N",
      description =
          "Keep only this cluster's N newest backups in the directory; if the disk is full, old"
              + " ones are deleted before saving (default: keep all)")
  private @Nullable String keepText;

  @Option(
      names = "--keep-daily",
      order = 2,
      paramLabel = "N",
      description = "With --keep, also keep the last backup of each of N days (default: 0)")
  private String keepDailyText = "0";

  @Option(
      names = "--min-free",
      order = 3,
      paramLabel = "PERCENT",
      description = "With --keep, the percentage of the disk to leave free (default: 0)")
  private String minFreeText = "0";

  @Mixin private ConnectionOptions connection = new ConnectionOptions();

  @Override
  public int run(Invocation invocation) {
    long keep = keepText == null ? 0 : OptionValues.number("keep", keepText, 1, Long.MAX_VALUE);
    Retention retention =
        new Retention(keep, OptionValues.number("keep-daily", keepDailyText, 0, Long.MAX_VALUE));
    long minFreePercent = OptionValues.number("min-free", minFreeText, 0, 100);
    if (keep == 0 && (retention.days() > 0 || minFreePercent > 0)) {
      throw UsageException.syntax("snapshot save: --keep-daily and --min-free require --keep");
    }
    if (target.toString().isEmpty()) {
      throw UsageException.invalid("snapshot save: FILE is empty");
    }
    Path path = target.toAbsolutePath();
    boolean intoDirectory = Files.isDirectory(path);
    if (keep > 0 && !intoDirectory) {
      throw UsageException.invalid("snapshot save: --keep requires an existing directory: " + path);
    }
    BackupSource source;
    try (RemoteCluster cluster = connection.open(invocation)) {
      source = BackupSource.choose(cluster);
    }
    BackupDirectory directory =
        new BackupDirectory(
            path, source.clusterId(), invocation.clock().instant(), source.revision());
    Rotation rotation = new Rotation(directory, retention, minFreePercent, invocation);
    Path file = intoDirectory ? directory.newFile() : path;
    LongConsumer makeRoom =
        keep > 0 ? bytes -> rotation.makeRoom(bytes, source.upToDate()) : bytes -> {};
    try (RemoteCluster member = connection.openAt(invocation, source.endpoint())) {
      BackupSaver.run(
          file,
          member,
          invocation.out(),
          invocation.err(),
          IDLE_TIMEOUT,
          BackupSaver.Wait.REAL,
          makeRoom);
    }
    // A load balancer may have routed the download to a different member than the chosen one.
    boolean lagging = intoDirectory && verify(file) < source.revision();
    if (!source.upToDate() || lagging) {
      invocation
          .err()
          .printf(
              "mooring: the backup may be stale: no leader confirmed that %s is up to date%s%n",
              source.endpoint(), keep > 0 ? "; keeping all older backups" : "");
    } else if (keep > 0) {
      rotation.prune();
    }
    return 0;
  }

  /**
   * Verifies the saved file, and returns its store's revision. A corrupt file is renamed, so that
   * it does not count as a backup later.
   */
  private static long verify(Path file) {
    try {
      BackupFile.checkHash(file, BackupFile.digest(file));
      return BackupStatus.readStoreRevision(file);
    } catch (IOException e) {
      Path quarantined = file.resolveSibling(file.getFileName() + ".damaged");
      Path reportedPath = file.toFile().renameTo(quarantined.toFile()) ? quarantined : file;
      throw new StartupException("snapshot save: " + reportedPath + ": " + e.getMessage());
    }
  }

  /** Deletes old backups in favor of a new one, and reports each deletion. */
  private record Rotation(
      BackupDirectory directory, Retention retention, long minFreePercent, Invocation invocation) {

    /**
     * Frees disk space before the new backup is written.
     *
     * @param upToDate false if the new backup may be stale, in which case nothing is deleted for it
     * @throws StartupException if the backup cannot fit, in which case nothing is deleted
     */
    void makeRoom(long fileBytes, boolean upToDate) {
      try {
        long missingBytes = missingBytes(fileBytes);
        if (missingBytes <= 0) {
          return;
        }
        List<Path> toDelete =
            upToDate ? directory.selectToFreeSpace(missingBytes, retention) : List.of();
        if (toDelete.isEmpty()) {
          throw new StartupException(
              "not enough disk space in %s: %s more is needed for a backup of %s%s, and %s"
                  .formatted(
                      directory.path(),
                      MemberFormat.size(missingBytes),
                      MemberFormat.size(fileBytes),
                      minFreePercent > 0 ? " with --min-free " + minFreePercent : "",
                      upToDate
                          ? "deleting old backups would not free enough. Free up space or"
                              + " enlarge the disk"
                          : "old backups are not deleted while the cluster has no leader"));
        }
        if (!directory.exceedingRetention(retention).containsAll(toDelete)) {
          invocation
              .err()
              .printf(
                  "mooring: not enough disk space in %s for all retained backups; deleting the"
                      + " oldest%n",
                  directory.path());
        }
        delete(toDelete);
      } catch (IOException e) {
        throw new StartupException("cannot free space for the backup: " + e);
      }
    }

    private long missingBytes(long fileBytes) throws IOException {
      FileStore disk;
      try {
        disk = Files.getFileStore(directory.path());
      } catch (IOException e) {
        return 0; // Java finds no mount point in a chroot, for example; the backup may still fit
      }
      if (disk.getTotalSpace() == 0) {
        return 0; // some network file systems report no sizes
      }
      long overheadBytes = fileBytes / 100; // for the hash and file system metadata
      long reservedBytes = disk.getTotalSpace() / 100 * minFreePercent;
      return fileBytes + overheadBytes + reservedBytes - disk.getUsableSpace();
    }

    /** Applies the retention policy, after the new backup has been saved and verified. */
    void prune() {
      try {
        delete(directory.exceedingRetention(retention));
        long higherRevisionCount = directory.countWithHigherRevision();
        if (higherRevisionCount > 0) {
          invocation
              .err()
              .printf(
                  "mooring: keeping %s earlier backups that have a higher revision than the"
                      + " cluster. If the cluster has lost data, restore one of them%n",
                  higherRevisionCount);
        }
      } catch (IOException e) {
        throw new StartupException("snapshot save: cannot delete old backups: " + e);
      }
    }

    private void delete(List<Path> files) throws IOException {
      for (Path file : files) {
        Files.deleteIfExists(file);
        invocation.out().println("deleted " + file);
      }
    }
  }
}
