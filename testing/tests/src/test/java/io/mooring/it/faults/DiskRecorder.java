package io.mooring.it.faults;

import io.mooring.it.cluster.Preload;
import io.mooring.it.cluster.Program;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Records all that a member does to the files below one directory, and kills the member at a chosen
 * system call. {@link Preload} appends to one journal through all restarts of the member:
 *
 * <pre>
 *   | kind 8 | inode 8 | number 8 | length 8 | bytes |
 * </pre>
 */
final class DiskRecorder {

  /** What a record describes, in the order of the library's constants. */
  enum Kind {
    CREATE,
    MKDIR,
    RENAME,
    REMOVE,
    WRITE,
    /** A write through a descriptor with {@code O_DSYNC}, as LMDB has for its meta pages. */
    SYNCED_WRITE,
    RESIZE,
    SYNC
  }

  /**
   * A call that has succeeded.
   *
   * @param position size of the journal after this record
   * @param number the offset of a write, a new size, or the position up to which a sync reaches
   * @param bytes the data of a write, or the paths of a change to a directory, one a line
   */
  record Call(long position, Kind kind, long inode, long number, byte[] bytes) {

    List<Path> paths() {
      return new String(bytes, StandardCharsets.UTF_8).lines().map(Path::of).toList();
    }
  }

  private final Preload library;
  private final Path root;
  private final Path journal;
  private final Path plan;

  /** Creates the journal and the {@link #root} in a directory. */
  DiskRecorder(Path directory) throws IOException, InterruptedException {
    library = Preload.library();
    root = Files.createDirectory(directory.resolve("recorded")).toRealPath();
    journal = Files.createFile(directory.resolve("journal"));
    plan = directory.resolve("kill-plan");
  }

  /** The directory below which everything is recorded. It is empty at first. */
  Path root() {
    return root;
  }

  /** Returns a program that is recorded. */
  Program over(Program program) {
    return library.into(program, "RECORDED=" + root, "JOURNAL=" + journal, "KILL_PLAN=" + plan);
  }

  /**
   * Makes the member kill itself with SIGKILL.
   *
   * @param point "before" or "after", "write" or "sync", and a shell pattern for the file
   */
  void killAt(String point) throws IOException {
    Path draft = Files.writeString(plan.resolveSibling("next-kill-plan"), point);
    Files.move(draft, plan, StandardCopyOption.ATOMIC_MOVE);
  }

  /** Removes the point of {@link #killAt}. */
  void cancelKill() throws IOException {
    Files.deleteIfExists(plan);
  }

  /** Returns the size of the journal. */
  long position() {
    try {
      return Files.size(journal);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Reads the journal, after the member has ended. */
  List<Call> calls() throws IOException {
    ByteBuffer in = ByteBuffer.wrap(Files.readAllBytes(journal)).order(ByteOrder.nativeOrder());
    List<Call> calls = new ArrayList<>();
    while (in.hasRemaining()) {
      Kind kind = Kind.values()[(int) in.getLong()];
      long inode = in.getLong();
      long number = in.getLong();
      byte[] bytes = new byte[(int) in.getLong()];
      in.get(bytes);
      calls.add(new Call(in.position(), kind, inode, number, bytes));
    }
    return calls;
  }
}
