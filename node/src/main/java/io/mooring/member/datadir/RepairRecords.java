package io.mooring.member.datadir;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.FileOps;
import io.mooring.damage.Damage;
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
 * What repairs leave in a data directory. It outlasts the replacement of the member, since it is
 * about the disk. All methods block.
 *
 * <pre>
 *   member/REPAIRED          the time of the last mark that was repaired
 *   member/outvoted-TIME/    a member whose store was outvoted; only an operator deletes it
 *   member/damaged-TIME/     a member whose log was damaged, until its successor votes
 * </pre>
 *
 * The last two are data directories of their own, which never start before {@code mooring recover}.
 * Their files are hard links where that is possible: a repair deletes the originals, and writes no
 * entries or rows to them.
 */
public final class RepairRecords {

  private static final String OUTVOTED = DataFile.OUTVOTED.fileName();
  private static final String DAMAGED = DataFile.DAMAGED.fileName();

  private final DataDirectory directory;
  private final Path member;
  private final Syncs syncs;

  RepairRecords(DataDirectory directory, Syncs syncs) {
    this.directory = directory;
    this.member = DataFile.MEMBER.in(directory.root());
    this.syncs = syncs;
  }

  /** Returns when the last damage that was repaired had been found; 0 for none. */
  public long lastDamageUnixMs() {
    try {
      return Long.parseLong(Files.readString(DataFile.REPAIRED.in(directory.root())).strip());
    } catch (IOException | NumberFormatException absentOrDamaged) {
      return 0;
    }
  }

  /** Whether another damage was repaired shortly before. A repair that is repeated is no other. */
  public boolean isRecurrence(DamageMark mark) {
    long sinceMs = Math.abs(mark.foundUnixMs() - lastDamageUnixMs());
    return sinceMs != 0 && sinceMs < RepairDecision.PROBATION_MS;
  }

  /** Records a repair, before its mark is removed. */
  public void repaired(DamageMark mark) throws IOException {
    syncs.replace(
        DataFile.REPAIRED.in(directory.root()),
        (mark.foundUnixMs() + "\n").getBytes(StandardCharsets.UTF_8));
  }

  /** Keeps the member's store and log, unless an earlier start has done so, and says where. */
  public Path keep(DamageMark mark) throws IOException {
    Damage damage = mark.damage();
    Path kept =
        member.resolve(
            (damage.kind() == Damage.Kind.OUTVOTED ? OUTVOTED : DAMAGED) + mark.foundUnixMs());
    if (Files.exists(kept)) {
      return kept;
    }
    EngineGenerations engines = directory.engines();
    Path partial = DataFile.KEEPING.in(directory.root());
    engines.remove(partial);
    Path copy = DataFile.MEMBER.in(partial);
    Files.createDirectories(DataFile.LOG.in(partial), FileModes.privateDirectory());
    for (String name : LogDirectory.names(directory.log())) {
      if (SegmentLog.isFile(name)) {
        link(directory.log().resolve(name), DataFile.LOG.in(partial).resolve(name));
      }
    }
    syncs.directory(DataFile.LOG.in(partial));
    for (String name :
        List.of(engines.current(), DataFile.CURRENT.fileName(), DataFile.DIRECTORIES.fileName())) {
      link(member.resolve(name), copy.resolve(name));
    }
    Damage forGood = new Damage(Damage.Kind.CONTRADICTED, damage.finding());
    directory
        .format()
        .withMark(new DamageMark(forGood, mark.foundUnixMs()))
        .write(DataFile.FORMAT.in(partial), syncs);
    syncs.directory(partial);
    FileOps.rename(partial, kept);
    syncs.directory(member);
    return kept;
  }

  /** Returns the outvoted stores that wait for an operator. */
  public List<Path> outvotedStores() throws IOException {
    return kept(OUTVOTED);
  }

  /** Deletes the files of a member that has replaced itself. */
  public void deleteDamaged() throws IOException {
    for (Path kept : kept(DAMAGED)) {
      FileOps.deleteTree(kept);
    }
  }

  private List<Path> kept(String prefix) throws IOException {
    return LogDirectory.names(member).stream()
        .filter(name -> name.matches(prefix + "[0-9]+"))
        .map(member::resolve)
        .toList();
  }

  /** Gives a file, or all files of a directory, a second name. What is missing is left out. */
  private void link(Path original, Path copy) throws IOException {
    if (Files.isDirectory(original)) {
      Files.createDirectory(copy, FileModes.privateDirectory());
      for (String name : LogDirectory.names(original)) {
        link(original.resolve(name), copy.resolve(name));
      }
      syncs.directory(copy);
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
