package io.mooring.it.faults;

import io.mooring.it.cluster.Program;
import io.mooring.testing.Tools;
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
 * system call. A preloaded library replaces the functions of the C library, so it sees the JVM and
 * the native engines alike. It appends to one journal through all restarts of the member:
 *
 * <pre>
 *   | kind 8 | inode 8 | number 8 | length 8 | bytes |
 * </pre>
 */
final class DiskRecorder {

  private static final String LIBRARY =
      """
      #define _GNU_SOURCE
      #include <dlfcn.h>
      #include <errno.h>
      #include <fcntl.h>
      #include <fnmatch.h>
      #include <pthread.h>
      #include <signal.h>
      #include <stdarg.h>
      #include <stdio.h>
      #include <stdlib.h>
      #include <string.h>
      #include <sys/socket.h>
      #include <sys/stat.h>
      #include <sys/syscall.h>
      #include <sys/uio.h>
      #include <unistd.h>

      #define REAL(name) static __typeof__(name) *real; if (!real) real = dlsym(RTLD_NEXT, #name)

      enum { CREATE, MKDIR, RENAME, REMOVE, WRITE, SYNCED_WRITE, RESIZE, SYNC };

      /* Held from a change until its record, so the journal has the order of the changes. */
      static pthread_mutex_t order = PTHREAD_MUTEX_INITIALIZER;
      static const char *root, *plan;
      static int journal;

      __attribute__((constructor)) static void begin(void) {
        plan = getenv("KILL_PLAN");
        journal = syscall(SYS_openat, AT_FDCWD, getenv("JOURNAL"), O_WRONLY | O_APPEND);
        root = getenv("RECORDED");
      }

      static int recorded(const char *path) { return root && !strncmp(path, root, strlen(root)); }
      static void lock(void) { pthread_mutex_lock(&order); }
      static void unlock(void) { pthread_mutex_unlock(&order); }

      static struct stat status(int fd) {
        struct stat of = {0};
        fstat(fd, &of);
        return of;
      }

      static void note(long kind, long inode, long number, const void *bytes, long length) {
        long header[] = {kind, inode, number, length};
        struct iovec parts[] = {{header, sizeof header}, {(void *) bytes, length}};
        if (syscall(SYS_writev, journal, parts, 2) != sizeof header + length) abort();
      }

      /* Whether a call is recorded, and whether the process is killed after it. */
      struct call { int recorded, dies_after; };

      static void die(void) { lock(); kill(getpid(), SIGKILL); pause(); }

      static struct call enter(const char *name, int fd) {
        char link[32], path[2048] = {0}, wanted[2048] = {0}, point[2100];
        snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
        if (!root || readlink(link, path, sizeof path - 1) < 0) return (struct call) {0};
        int file = syscall(SYS_openat, AT_FDCWD, plan, O_RDONLY);
        if (file >= 0 && (read(file, wanted, sizeof wanted - 1) < 0 || close(file))) abort();
        snprintf(point, sizeof point, "before %s %s", name, path);
        if (!fnmatch(wanted, point, 0)) die();
        snprintf(point, sizeof point, "after %s %s", name, path);
        return (struct call) {recorded(path), !fnmatch(wanted, point, 0)};
      }

      static long leave(struct call call, long result) {
        if (call.dies_after) die();
        return result;
      }

      /* Writes at an offset, or with -1 at the position of the descriptor. */
      static ssize_t write_parts(int fd, const struct iovec *parts, int count, off_t at) {
        struct call call = enter("write", fd);
        if (call.recorded) lock();
        ssize_t written = pwritev2(fd, parts, count, at, 0);
        if (call.recorded) {
          int kind = fcntl(fd, F_GETFL) & O_DSYNC ? SYNCED_WRITE : WRITE;
          off_t offset = at >= 0 ? at : lseek(fd, 0, SEEK_CUR) - written;
          for (long left = written; left > 0; parts++) {
            long length = (long) parts->iov_len < left ? (long) parts->iov_len : left;
            note(kind, status(fd).st_ino, offset, parts->iov_base, length);
            offset += length;
            left -= length;
          }
          unlock();
        }
        return leave(call, written);
      }

      ssize_t writev(int fd, const struct iovec *parts, int count) {
        return write_parts(fd, parts, count, -1);
      }

      ssize_t write(int fd, const void *from, size_t size) {
        return write_parts(fd, &(struct iovec) {(void *) from, size}, 1, -1);
      }

      ssize_t pwrite(int fd, const void *from, size_t size, off_t at) {
        return write_parts(fd, &(struct iovec) {(void *) from, size}, 1, at);
      }

      ssize_t pwrite64(int fd, const void *from, size_t size, off64_t at) {
        return pwrite(fd, from, size, at);
      }

      ssize_t send(int fd, const void *from, size_t size, int flags) {
        REAL(send);
        struct call call = enter("write", fd);
        return leave(call, real(fd, from, size, flags));
      }

      /* A sync covers what was recorded before it began. Other threads go on meanwhile. */
      static int sync_with(long number, int fd) {
        struct call call = enter("sync", fd);
        lock();
        long covered = status(journal).st_size;
        unlock();
        usleep(2000); /* A reply that does not wait for this sync must reach its client first. */
        int result = syscall(number, fd);
        if (call.recorded && !result) {
          lock();
          note(SYNC, status(fd).st_ino, covered, "", 0);
          unlock();
        }
        return leave(call, result);
      }

      int fsync(int fd) { return sync_with(SYS_fsync, fd); }
      int fdatasync(int fd) { return sync_with(SYS_fdatasync, fd); }

      static int resized(int fd, struct call call, int result) {
        if (call.recorded && !result) note(RESIZE, status(fd).st_ino, status(fd).st_size, "", 0);
        unlock();
        return result;
      }

      int ftruncate(int fd, off_t size) {
        struct call call = enter("resize", fd);
        lock();
        return resized(fd, call, syscall(SYS_ftruncate, fd, size));
      }

      int ftruncate64(int fd, off64_t size) { return ftruncate(fd, size); }

      int fallocate(int fd, int mode, off_t at, off_t size) {
        struct call call = enter("resize", fd);
        lock();
        return resized(fd, call, syscall(SYS_fallocate, fd, mode, at, size));
      }

      static int open_at(int directory, const char *path, int flags, int mode) {
        if (!recorded(path)) return syscall(SYS_openat, directory, path, flags, mode);
        lock();
        int existed = !access(path, F_OK);
        int fd = syscall(SYS_openat, directory, path, flags, mode);
        if (fd >= 0 && !existed) note(CREATE, status(fd).st_ino, 0, path, strlen(path));
        if (fd >= 0 && flags & O_TRUNC) note(RESIZE, status(fd).st_ino, 0, "", 0);
        unlock();
        return fd;
      }

      #define OPEN(directory) { \\
        va_list more; \\
        va_start(more, flags); \\
        int mode = flags & O_CREAT ? va_arg(more, int) : 0; \\
        va_end(more); \\
        return open_at(directory, path, flags, mode); \\
      }

      int open(const char *path, int flags, ...) OPEN(AT_FDCWD)
      int open64(const char *path, int flags, ...) OPEN(AT_FDCWD)
      int openat(int directory, const char *path, int flags, ...) OPEN(directory)
      int openat64(int directory, const char *path, int flags, ...) OPEN(directory)

      static int named(int kind, const char *path, int result) {
        struct stat of = {0};
        if (!result && kind == MKDIR) stat(path, &of);
        if (!result && recorded(path)) note(kind, of.st_ino, 0, path, strlen(path));
        unlock();
        return result;
      }

      int mkdir(const char *path, mode_t mode) {
        REAL(mkdir);
        lock();
        return named(MKDIR, path, real(path, mode));
      }

      int unlink(const char *path) { REAL(unlink); lock(); return named(REMOVE, path, real(path)); }
      int rmdir(const char *path) { REAL(rmdir); lock(); return named(REMOVE, path, real(path)); }
      int remove(const char *path) { REAL(remove); lock(); return named(REMOVE, path, real(path)); }

      int rename(const char *from, const char *to) {
        REAL(rename);
        char both[4200];
        snprintf(both, sizeof both, "%s\\n%s", from, to);
        lock();
        return named(RENAME, both, real(from, to));
      }
      """;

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

  private final Path library;
  private final Path root;
  private final Path journal;
  private final Path plan;

  /** Compiles the library in a directory, and creates the journal and the {@link #root} there. */
  DiskRecorder(Path directory) throws IOException, InterruptedException {
    library = Tools.compileLibrary(directory, "recorder", LIBRARY);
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
    return program.withEnvironment(
        "LD_PRELOAD=" + library, "RECORDED=" + root, "JOURNAL=" + journal, "KILL_PLAN=" + plan);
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
