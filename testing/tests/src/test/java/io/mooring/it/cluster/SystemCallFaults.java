package io.mooring.it.cluster;

import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the file operations of one member fail, and moves its wall clock. The test and {@link
 * Preload} share a mapped file with the plan and the counts of faults.
 */
public final class SystemCallFaults {

  // Offsets in the struct "faults" of preload.c.
  private static final int CALL = 0;
  private static final int ERROR = 8;
  private static final int ONE_IN = 16;
  private static final int HITS = 24;
  private static final int CLOCK_SECONDS = 32;
  private static final int CLOCK_READS = 40;
  private static final int FILES = 48;
  private static final int PLAN_BYTES = 4096;

  private static final int SYNC = 1;
  private static final int WRITE = 2;
  private static final int ONE_WRITE = 3;
  private static final int ONE_SYNCED_WRITE = 4;

  /** What happens to a write. */
  public enum WriteFault {
    SHORT(0),
    EIO(5),
    ENOSPC(28);

    private final int errno;

    WriteFault(int errno) {
      this.errno = errno;
    }
  }

  private final Preload library;
  private final Path file;
  private final ByteBuffer plan;

  private SystemCallFaults(Preload library, Path file) throws IOException {
    this.library = library;
    this.file = Files.write(file, new byte[PLAN_BYTES]);
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      plan =
          channel.map(FileChannel.MapMode.READ_WRITE, 0, PLAN_BYTES).order(ByteOrder.nativeOrder());
    }
  }

  /** Returns an empty plan for each of some members, as files in a directory. */
  public static List<SystemCallFaults> of(Path directory, int members)
      throws IOException, InterruptedException {
    Preload library = Preload.library();
    List<SystemCallFaults> all = new ArrayList<>();
    for (int member = 0; member < members; member++) {
      all.add(new SystemCallFaults(library, directory.resolve("faults-" + member)));
    }
    return all;
  }

  /** Returns a program that follows this plan. */
  public Program over(Program program) {
    return library.into(program, "FAULT_PLAN=" + file);
  }

  /**
   * Makes the next sync fail with EIO, and only that one.
   *
   * @param files a shell pattern below the directory {@code member}, such as {@code log/*.seg}
   */
  public void failSync(String files) {
    begin(SYNC, files, WriteFault.EIO.errno, 1);
  }

  /** Makes one in {@code oneIn} writes fail at random; the pattern is that of {@link #failSync}. */
  public void failWrites(String files, WriteFault fault, int oneIn) {
    begin(WRITE, files, fault.errno, oneIn);
  }

  /** Makes the next write fail, and only that one. */
  public void failOneWrite(String files, WriteFault fault) {
    begin(ONE_WRITE, files, fault.errno, 1);
  }

  /** Like {@link #failOneWrite}, for a write with {@code O_DSYNC}, as of LMDB's meta pages. */
  public void failOneSyncedWrite(String files, WriteFault fault) {
    begin(ONE_SYNCED_WRITE, files, fault.errno, 1);
  }

  private void begin(int call, String files, int errno, int oneIn) {
    plan.put(FILES, ("*/member/" + files + "\0").getBytes(StandardCharsets.UTF_8));
    plan.putLong(ERROR, errno).putLong(ONE_IN, oneIn).putLong(HITS, 0);
    VarHandle.releaseFence();
    plan.putLong(CALL, call);
  }

  /** Lets all file operations succeed again. */
  public void heal() {
    plan.putLong(CALL, 0);
  }

  /** Returns the number of file operations that the last fault has hit. */
  public long hits() {
    return plan.getLong(HITS);
  }

  /** Sets the distance of the wall clock from the true time. */
  public void shiftClock(Duration distance) {
    plan.putLong(CLOCK_SECONDS, distance.toSeconds());
  }

  /** Returns how often the member has read a wrong time. */
  public long wrongClockReads() {
    return plan.getLong(CLOCK_READS);
  }
}
