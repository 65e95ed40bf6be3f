package io.mooring.cli.snapshot;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The backups of one cluster in a directory, which may also hold those of others. The file format
 * has no cluster id, so the names carry what pruning needs:
 *
 * <pre>
 *   mooring-cdf818194e3a8c32-20270105T030000Z-r8120.db
 *           cluster id       time, UTC        revision
 * </pre>
 */
record BackupDirectory(Path path, long clusterId) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  private record Backup(Path file, String time, long revision) {}

  /**
   * What {@link #prune} has done.
   *
   * @param ahead files that were spared because their revision is above the new backup's
   */
  record Pruned(List<Path> deleted, int ahead) {}

  Path fileFor(Instant time, long revision) {
    return path.resolve("mooring-%x-%s-r%d.db".formatted(clusterId, TIME.format(time), revision));
  }

  /**
   * Deletes all but the newest backups. It spares those with a higher revision than the new one: a
   * cluster that is founded again with the same settings can have the same id, and its empty
   * backups must not displace those of its predecessor.
   *
   * @param saved the new backup, which stays whatever the clock says
   * @param keep how many stay, the new one included
   */
  Pruned prune(Path saved, long revision, long keep) throws IOException {
    List<Backup> others = list().stream().filter(it -> !it.file.equals(saved)).toList();
    List<Path> surplus =
        others.stream()
            .filter(it -> it.revision <= revision)
            .sorted(
                Comparator.comparingLong(Backup::revision).thenComparing(Backup::time).reversed())
            .skip(keep - 1)
            .map(Backup::file)
            .toList();
    for (Path file : surplus) {
      Files.deleteIfExists(file);
    }
    return new Pruned(surplus, (int) others.stream().filter(it -> it.revision > revision).count());
  }

  private List<Backup> list() throws IOException {
    Pattern names =
        Pattern.compile("mooring-%x-(\\d{8}T\\d{6}Z)-r(\\d{1,18})\\.db".formatted(clusterId));
    List<Backup> backups = new ArrayList<>();
    try (Stream<Path> files = Files.list(path)) {
      for (Path file : files.toList()) {
        Matcher name = names.matcher(String.valueOf(file.getFileName()));
        if (name.matches() && Files.isRegularFile(file)) {
          backups.add(new Backup(file, name.group(1), Long.parseLong(name.group(2))));
        }
      }
    }
    return backups;
  }
}
