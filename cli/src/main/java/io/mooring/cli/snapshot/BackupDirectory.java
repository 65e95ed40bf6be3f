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
 * Decides which backups a new one displaces, in a directory that may also hold those of other
 * clusters. The file format has no cluster id, so the names carry what is needed:
 *
 * <pre>
 *   mooring-cdf818194e3a8c32-20270105T030000Z-r8120.db
 *           cluster id       time, UTC        revision
 * </pre>
 *
 * A backup with a higher revision than the new one always stays: a cluster that is founded again
 * with the same settings can have the same id, and its empty backups must not displace those of its
 * predecessor.
 *
 * @param time of the new backup, which counts as the newest whatever the clock says
 * @param revision of the new backup
 */
record BackupDirectory(Path path, long clusterId, Instant time, long revision) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /**
   * Which backups stay, the new one included.
   *
   * @param newest so many of the newest
   * @param days and the last backup of so many of the latest days that have one
   */
  record Retention(long newest, long days) {}

  private record Backup(Path file, String time, long revision) {}

  /** Returns the file of the new backup. */
  Path newFile() {
    return path.resolve(
        String.format(Locale.ROOT, "mooring-%x-%s-r%d.db", clusterId, TIME.format(time), revision));
  }

  /** Returns the backups that are not needed once the new one is saved, the oldest first. */
  List<Path> surplus(Retention retention) throws IOException {
    List<Path> surplus = new ArrayList<>();
    Set<String> days = new HashSet<>(Set.of(dayOf(TIME.format(time))));
    long newer = 1;
    for (Backup backup : older()) {
      boolean daily = days.add(dayOf(backup.time)) && days.size() <= retention.days;
      if (newer++ >= retention.newest && !daily) {
        surplus.add(0, backup.file);
      }
    }
    return surplus;
  }

  /**
   * Returns the backups to delete before the new one fits: first the surplus, then the oldest. The
   * newest one that is intact stays, since the new one may still fail.
   *
   * @return none if all that may be deleted would not free enough
   */
  List<Path> toFree(long missingBytes, Retention retention) throws IOException {
    List<Path> newestFirst = older().stream().map(Backup::file).toList();
    if (newestFirst.isEmpty()) {
      return List.of();
    }
    Set<Path> candidates = new LinkedHashSet<>(surplus(retention));
    for (int i = newestFirst.size() - 1; i >= 0; i--) {
      candidates.add(newestFirst.get(i));
    }
    // If none can be verified, the cause may be that this user cannot read them.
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
        return chosen;
      }
    }
    return List.of();
  }

  /** Returns the number of backups that stay because their revision is above the new one's. */
  long countAhead() throws IOException {
    return list().stream().filter(it -> it.revision > revision).count();
  }

  /** Returns the backups that the new one may displace, the newest first. */
  private List<Backup> older() throws IOException {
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
