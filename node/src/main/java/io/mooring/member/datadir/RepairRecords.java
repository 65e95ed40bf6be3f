package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.damage.Corruption;
import io.mooring.damage.RepairDecision;
import io.mooring.log.SegmentLog;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/**
 * The files that repairs leave in a data directory. They survive the member's replacement, because
 * they concern the disk. All methods block.
 *
 * <pre>
 *   member/REPAIRED          the time of the last corruption marker that was repaired
 *   member/outvoted-TIME/    a member whose store diverged; only an operator deletes it
 *   member/damaged-TIME/     a member whose log was corrupt, until its replacement is a voter
 * </pre>
 *
 * <p>The last two are data directories in their own right, which cannot start until {@code mooring
 * recover} is run. Their files are hard links where possible, since a repair deletes the originals
 * and writes no entries or rows to them.
 */
public final class RepairRecords {

  private static final String OUTVOTED = DataFile.OUTVOTED.fileName();
  private static final String CORRUPT = DataFile.DAMAGED.fileName();

  private final DataDirectory directory;
  private final Path member;
  private final Syncs syncs;

  RepairRecords(DataDirectory directory, Syncs syncs) {
    this.directory = directory;
    this.member = DataFile.MEMBER.in(directory.root());
    this.syncs = syncs;
  }

  /** Returns when the last repaired corruption was detected, or 0 if there was none. */
  public long lastCorruptionUnixMs() {
    try {
      return Long.parseLong(Files.readString(DataFile.REPAIRED.in(directory.root())).strip());
    } catch (IOException | NumberFormatException absentOrCorrupt) {
      return 0;
    }
  }

  /**
   * Whether a different corruption was repaired recently. Retrying the same repair doesn't count.
   */
  public boolean isRecurrence(CorruptionMarker marker) {
    long elapsedMs = Math.abs(marker.foundUnixMs() - lastCorruptionUnixMs());
    return elapsedMs != 0 && elapsedMs < RepairDecision.RECURRENCE_WINDOW_MS;
  }

  /** Records a repair. Called before its marker is removed. */
  public void recordRepair(CorruptionMarker marker) throws IOException {
    syncs.replace(
        DataFile.REPAIRED.in(directory.root()),
        (marker.foundUnixMs() + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Preserves the member's store and log, unless an earlier startup already did, and returns the
   * directory that contains them.
   */
  public Path preserve(CorruptionMarker marker) throws IOException {
    Corruption corruption = marker.corruption();
    Path kept =
        member.resolve(
            (corruption.kind() == Corruption.Kind.OUTVOTED ? OUTVOTED : CORRUPT)
                + marker.foundUnixMs());
    if (Files.exists(kept)) {
      return kept;
    }
    EngineGenerations engines = directory.engines();
    Path partial = DataFile.KEEPING.in(directory.root());
    engines.remove(partial);
    Path copy = DataFile.MEMBER.in(partial);
    Files.createDirectories(DataFile.LOG.in(partial), FileModes.privateDirectory());
    for (String name : LogDirectory.names(directory.log())) {
      if (SegmentLog.isLogFile(name)) {
        link(directory.log().resolve(name), DataFile.LOG.in(partial).resolve(name));
      }
    }
    syncs.syncDirectory(DataFile.LOG.in(partial));
    for (String name :
        List.of(engines.current(), DataFile.CURRENT.fileName(), DataFile.DIRECTORIES.fileName())) {
      link(member.resolve(name), copy.resolve(name));
    }
    Corruption permanent = new Corruption(Corruption.Kind.CONTRADICTED, corruption.finding());
    directory
        .format()
        .withCorruptionMarker(new CorruptionMarker(permanent, marker.foundUnixMs()))
        .write(DataFile.FORMAT.in(partial), syncs);
    syncs.syncDirectory(partial);
    FileOps.rename(partial, kept);
    syncs.syncDirectory(member);
    return kept;
  }

  /** Returns the diverged stores that are waiting for an operator. */
  public List<Path> divergedStores() throws IOException {
    return preserved(OUTVOTED);
  }

  /** Deletes the preserved files of a member that has replaced itself. */
  public void deleteCorrupt() throws IOException {
    for (Path kept : preserved(CORRUPT)) {
      FileOps.deleteTree(kept);
    }
  }

  private List<Path> preserved(String prefix) throws IOException {
    return LogDirectory.names(member).stream()
        .filter(name -> name.matches(prefix + "[0-9]+"))
        .map(member::resolve)
        .toList();
  }

  /**
   * Hard-links a file or directory tree, or copies it if linking fails. Missing files are skipped.
   */
  private void link(Path original, Path copy) throws IOException {
    if (Files.isDirectory(original)) {
      Files.createDirectory(copy, FileModes.privateDirectory());
      for (String name : LogDirectory.names(original)) {
        link(original.resolve(name), copy.resolve(name));
      }
      syncs.syncDirectory(copy);
    } else if (Files.exists(original)) {
      try {
        Files.createLink(copy, original);
      } catch (FileSystemException onAnotherDisk) {
        Files.copy(original, copy);
        try (FileChannel file = FileChannel.open(copy, StandardOpenOption.WRITE)) {
          file.force(true);
        }
      }
    }
  }
}
