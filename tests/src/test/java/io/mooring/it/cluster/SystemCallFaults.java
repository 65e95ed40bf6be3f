package io.mooring.it.cluster;

import io.mooring.testing.Tools;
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
 * Makes the file operations of one member fail, and moves its wall clock. A preloaded library
 * replaces the functions of the C library, so the faults reach the JVM and the native engines
 * alike. The test and the library share a mapped file with the plan and the counts of faults.
 */
public final class SystemCallFaults {

  private static final String LIBRARY =
      """
      #define _GNU_SOURCE
      #include <dlfcn.h>
      #include <errno.h>
      #include <fcntl.h>
      #include <fnmatch.h>
      #include <stdio.h>
      #include <stdlib.h>
      #include <sys/mman.h>
      #include <sys/time.h>
      #include <sys/uio.h>
      #include <time.h>
      #include <unistd.h>

      #define REAL(name) static __typeof__(name) *real; if (!real) real = dlsym(RTLD_NEXT, #name)

      enum { SYNC = 1, WRITE = 2 };

      static struct plan {
        _Atomic long long call, error, one_in, hits, clock_seconds, clock_reads;
        char files[2048];
      } none, *plan = &none;

      __attribute__((constructor)) static void map(void) {
        int fd = open(getenv("FAULT_PLAN"), O_RDWR);
        plan = mmap(NULL, sizeof none, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        close(fd);
        srandom(getpid());
      }

      static int hit(int call, int fd) {
        if (plan->call != call) return 0;
        char link[32], path[2048] = {0};
        snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
        if (readlink(link, path, sizeof path - 1) < 0 || fnmatch(plan->files, path, 0)) return 0;
        if (random() % plan->one_in) return 0;
        if (call == SYNC) plan->call = 0;
        plan->hits++;
        errno = plan->error;
        return 1;
      }

      /* Returns whether a write fails. A short write does not fail, but loses half of its size. */
      static int fails(int fd, size_t *size) {
        if (!hit(WRITE, fd)) return 0;
        *size = (*size + 1) / 2;
        return errno != 0;
      }

      int fsync(int fd) { REAL(fsync); return hit(SYNC, fd) ? -1 : real(fd); }
      int fdatasync(int fd) { REAL(fdatasync); return hit(SYNC, fd) ? -1 : real(fd); }

      ssize_t write(int fd, const void *from, size_t size) {
        REAL(write);
        return fails(fd, &size) ? -1 : real(fd, from, size);
      }

      ssize_t pwrite64(int fd, const void *from, size_t size, off64_t at) {
        REAL(pwrite64);
        return fails(fd, &size) ? -1 : real(fd, from, size, at);
      }

      ssize_t pwrite(int fd, const void *from, size_t size, off_t at) {
        return pwrite64(fd, from, size, at);
      }

      ssize_t writev(int fd, const struct iovec *parts, int count) {
        REAL(writev);
        size_t size = count;
        return fails(fd, &size) ? -1 : real(fd, parts, size);
      }

      static long long shift(void) {
        if (plan->clock_seconds) plan->clock_reads++;
        return plan->clock_seconds;
      }

      int clock_gettime(clockid_t clock, struct timespec *now) {
        REAL(clock_gettime);
        int result = real(clock, now);
        if (clock == CLOCK_REALTIME) now->tv_sec += shift();
        return result;
      }

      int gettimeofday(struct timeval *now, void *zone) {
        REAL(gettimeofday);
        int result = real(now, zone);
        now->tv_sec += shift();
        return result;
      }
      """;

  // Offsets in struct plan.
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

  private final Path library;
  private final Path file;
  private final ByteBuffer plan;

  private SystemCallFaults(Path library, Path file) throws IOException {
    this.library = library;
    this.file = Files.write(file, new byte[PLAN_BYTES]);
    try (FileChannel channel =
        FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
      plan =
          channel.map(FileChannel.MapMode.READ_WRITE, 0, PLAN_BYTES).order(ByteOrder.nativeOrder());
    }
  }

  /** Compiles the library in a directory, and returns an empty plan for each of some members. */
  public static List<SystemCallFaults> of(Path directory, int members)
      throws IOException, InterruptedException {
    Path library = Tools.compileLibrary(directory, "faults", LIBRARY);
    List<SystemCallFaults> all = new ArrayList<>();
    for (int member = 0; member < members; member++) {
      all.add(new SystemCallFaults(library, directory.resolve("faults-" + member)));
    }
    return all;
  }

  /** Returns a program that follows this plan. */
  public Program over(Program program) {
    return program.withEnvironment("LD_PRELOAD=" + library, "FAULT_PLAN=" + file);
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
