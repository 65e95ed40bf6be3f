package io.mooring.cli.snapshot;

import io.mooring.api.os.FileOps;
import io.mooring.backup.BackupFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decides which old backups to delete when a new one is saved. The directory may also contain
 * backups of other clusters, and the file format has no cluster ID, so the file names carry the
 * metadata:
 *
 * <pre>
 *   mooring-cdf818194e3a8c32-20270105T030000Z-r8120.db
 *           cluster ID       time, UTC        revision
 * </pre>
 *
 * <p>A backup with a higher revision than the new one is always kept. A cluster that is
 * bootstrapped again with the same settings can get the same ID, and its empty backups must not
 * replace those of its predecessor.
 *
 * @param time the new backup's time. That backup counts as the newest regardless of the clock.
 * @param revision the new backup's revision
 */
record BackupDirectory(Path path, long clusterId, Instant time, long revision) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * Which backups to keep. The counts include the new backup.
   *
   * @param newest the number of most recent backups to keep
   * @param days the number of daily backups to keep as well. A daily backup is the last one of its
   *     day; days without a backup do not count.
   */
  record Retention(long newest, long days) {}

  private record Backup(Path file, String time, long revision) {}

  /** Returns the path of the new backup. */
  Path newFile() {
    return path.resolve(
        String.format(Locale.ROOT, "mooring-%x-%s-r%d.db", clusterId, TIME.format(time), revision));
  }

  /**
   * Returns the backups that exceed the retention policy once the new one is saved, oldest first.
   */
  List<Path> exceedingRetention(Retention retention) throws IOException {
    List<Path> surplus = new ArrayList<>();
    Set<String> days = new HashSet<>(Set.of(dayOf(TIME.format(time))));
    long newerCount = 1;
    for (Backup backup : olderBackups()) {
      boolean keepAsDaily = days.add(dayOf(backup.time)) && days.size() <= retention.days;
      if (newerCount++ >= retention.newest && !keepAsDaily) {
        surplus.add(0, backup.file);
      }
    }
    return surplus;
  }

  /**
   * Selects which backups to delete so that the new one fits: first those that exceed the retention
   * policy, then the oldest. The newest intact backup is always kept, because the new one may still
   * fail.
   *
   * @return an empty list if deleting all candidates would not free enough space
   */
  List<Path> selectToFreeSpace(long missingBytes, Retention retention) throws IOException {
    List<Path> newestFirst = olderBackups().stream().map(Backup::file).toList();
    if (newestFirst.isEmpty()) {
      return List.of();
    }
    Set<Path> candidates = new LinkedHashSet<>(exceedingRetention(retention));
    for (int i = newestFirst.size() - 1; i >= 0; i--) {
      candidates.add(newestFirst.get(i));
    }
    // If none can be verified, keep the newest: this user may simply be unable to read them.
    candidates.remove(
        newestFirst.stream()
            .filter(BackupDirectory::isIntact)
            .findFirst()
            .orElse(newestFirst.get(0)));
    List<Path> chosen = new ArrayList<>();
    long freedBytes = 0;
    for (Path file : candidates) {
      chosen.add(file);
      freedBytes += Files.size(file);
      if (freedBytes >= missingBytes) {
        return List.copyOf(chosen);
      }
    }
    return List.of();
  }

  /**
   * Returns the number of backups that are kept because their revision exceeds the new backup's.
   */
  long countWithHigherRevision() throws IOException {
    return list().stream().filter(it -> it.revision > revision).count();
  }

  /** Returns the backups that may be deleted in favor of the new one, newest first. */
  private List<Backup> olderBackups() throws IOException {
    return list().stream()
        .filter(it -> it.revision <= revision && !it.file.equals(newFile()))
        .sorted(Comparator.comparingLong(Backup::revision).thenComparing(Backup::time).reversed())
        .toList();
  }

  private List<Backup> list() throws IOException {
    Pattern names =
        Pattern.compile(
            String.format(Locale.ROOT, "mooring-%x-(\\d{8}T\\d{6}Z)-r(\\d{1,18})\\.db", clusterId));
    List<Backup> backups = new ArrayList<>();
    for (Path file : FileOps.list(path)) {
      Matcher name = names.matcher(String.valueOf(file.getFileName()));
      if (name.matches() && Files.isRegularFile(file)) {
        backups.add(new Backup(file, name.group(1), Long.parseLong(name.group(2))));
      }
    }
    return backups;
  }

  private static String dayOf(String time) {
    return time.substring(0, time.indexOf('T'));
  }

  private static boolean isIntact(Path file) {
    try {
      BackupFile.checkHash(file, BackupFile.digest(file));
      return true;
    } catch (IOException e) {
      return false;
    }
  }
}
