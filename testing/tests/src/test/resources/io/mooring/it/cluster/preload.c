/*
 * The library that tests preload into a member. It replaces functions of the C library, so it reaches
 * the JVM and the native engines alike. Variables turn its three parts on, alone or together:
 *
 *   SYNCS_HELD_WHILE              HeldSyncs: syncs block while this file exists
 *   FAULT_PLAN                    SystemCallFaults: failing writes and syncs, and a wrong wall clock
 *   RECORDED, JOURNAL, KILL_PLAN  DiskRecorder: a journal of all changes below a directory, and a kill.
 *                                 With UNEVEN_SYNCS some syncs take much longer than the others
 */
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
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) static __typeof__(name) *real; if (!real) real = dlsym(RTLD_NEXT, #name)

enum { PATH_BYTES = 2048 };

/* Reads the path of a descriptor into a zeroed buffer, and returns whether it has one. */
static int path_of(int fd, char path[PATH_BYTES]) {
  char link[32];
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return readlink(link, path, PATH_BYTES - 1) >= 0;
}

/* ---- Held syncs ---- */

static const char *held_while;

static void wait_while_held(void) {
  while (held_while && !access(held_while, F_OK)) usleep(10000);
}

/* ---- Faults ---- */

enum { FAIL_SYNC = 1, FAIL_WRITE = 2, FAIL_ONE_WRITE = 3, FAIL_ONE_SYNCED_WRITE = 4 };

/* Shared with the test, which knows these offsets. */
static struct {
  _Atomic long long call, error, one_in, hits, clock_seconds, clock_reads;
  char files[PATH_BYTES];
} no_faults, *faults = &no_faults;

static int hit(int call, int fd) {
  if (faults->call != call) return 0;
  char path[PATH_BYTES] = {0};
  if (!path_of(fd, path) || fnmatch(faults->files, path, 0) || random() % faults->one_in) return 0;
  if (call != FAIL_WRITE) faults->call = 0;
  faults->hits++;
  errno = faults->error;
  return 1;
}

/* Returns whether a write fails. A short write does not fail, but loses half of its size. */
static int write_fails(int fd, size_t *size) {
  int synced = faults->call == FAIL_ONE_SYNCED_WRITE && fcntl(fd, F_GETFL) & O_DSYNC;
  if (!hit(FAIL_WRITE, fd) && !hit(synced ? FAIL_ONE_SYNCED_WRITE : FAIL_ONE_WRITE, fd)) return 0;
  *size = (*size + 1) / 2;
  return errno != 0;
}

static long long clock_shift(void) {
  if (faults->clock_seconds) faults->clock_reads++;
  return faults->clock_seconds;
}

/* ---- The recorder ---- */

/* In the order of DiskRecorder.Kind. */
enum { CREATE, MKDIR, RENAME, REMOVE, WRITE, SYNCED_WRITE, RESIZE, SYNC };

static const char *root, *kill_plan;
static int journal, uneven_syncs;

/* Held from a change until its record, so the journal has the order of the changes. */
static pthread_mutex_t order = PTHREAD_MUTEX_INITIALIZER;
static void lock(void) { if (root) pthread_mutex_lock(&order); }
static void unlock(void) { if (root) pthread_mutex_unlock(&order); }

static int recorded(const char *path) { return root && !strncmp(path, root, strlen(root)); }

static struct stat status(int fd) {
  struct stat of = {0};
  fstat(fd, &of);
  return of;
}

static void note(long kind, long inode, long number, const void *bytes, long length) {
  long header[] = {kind, inode, number, length};
  struct iovec parts[] = {{header, sizeof header}, {(void *) bytes, length}};
  if (syscall(SYS_writev, journal, parts, 2) != (long) sizeof header + length) abort();
}

/* Whether a call is recorded, and whether the process is killed after it. */
struct call { int recorded, dies_after; };

static void die(void) { lock(); kill(getpid(), SIGKILL); pause(); }

static struct call enter(const char *name, int fd) {
  if (!root) return (struct call) {0};
  char path[PATH_BYTES] = {0}, wanted[PATH_BYTES] = {0}, point[PATH_BYTES + 32];
  if (!path_of(fd, path)) return (struct call) {0};
  int file = syscall(SYS_openat, AT_FDCWD, kill_plan, O_RDONLY);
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

/* A sync covers what was recorded before it began. Other threads go on meanwhile. */
static int record_sync(long number, int fd) {
  struct call call = enter("sync", fd);
  lock();
  long covered = status(journal).st_size;
  unlock();
  usleep(2000); /* A reply that does not wait for this sync must reach its client first. */
  if (uneven_syncs && random() % 4 == 0) usleep(50000); /* Other threads overtake this one. */
  int result = syscall(number, fd);
  if (call.recorded && !result) {
    lock();
    note(SYNC, status(fd).st_ino, covered, "", 0);
    unlock();
  }
  return leave(call, result);
}

static int resized(int fd, struct call call, int result) {
  if (call.recorded && !result) note(RESIZE, status(fd).st_ino, status(fd).st_size, "", 0);
  unlock();
  return result;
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

static int named(int kind, const char *path, int result) {
  if (!result && recorded(path)) {
    struct stat of = {0};
    if (kind == MKDIR) stat(path, &of);
    note(kind, of.st_ino, 0, path, strlen(path));
  }
  unlock();
  return result;
}

/* ---- The start, and the replaced functions ---- */

__attribute__((constructor)) static void begin(void) {
  held_while = getenv("SYNCS_HELD_WHILE");
  if (getenv("FAULT_PLAN")) {
    int fd = syscall(SYS_openat, AT_FDCWD, getenv("FAULT_PLAN"), O_RDWR);
    faults = mmap(NULL, sizeof no_faults, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (faults == MAP_FAILED) abort();
    close(fd);
    srandom(getpid());
  }
  if (getenv("RECORDED")) {
    kill_plan = getenv("KILL_PLAN");
    uneven_syncs = getenv("UNEVEN_SYNCS") != NULL;
    journal = syscall(SYS_openat, AT_FDCWD, getenv("JOURNAL"), O_WRONLY | O_APPEND);
    root = getenv("RECORDED");
  }
}

static int sync_with(long number, int fd) {
  wait_while_held();
  if (hit(FAIL_SYNC, fd)) return -1;
  return root ? record_sync(number, fd) : syscall(number, fd);
}

int fsync(int fd) { return sync_with(SYS_fsync, fd); }
int fdatasync(int fd) { return sync_with(SYS_fdatasync, fd); }

ssize_t write(int fd, const void *from, size_t size) {
  REAL(write);
  if (write_fails(fd, &size)) return -1;
  return root ? write_parts(fd, &(struct iovec) {(void *) from, size}, 1, -1) : real(fd, from, size);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
  REAL(writev);
  size_t kept = count;
  if (write_fails(fd, &kept)) return -1;
  return root ? write_parts(fd, parts, kept, -1) : real(fd, parts, kept);
}

ssize_t pwrite64(int fd, const void *from, size_t size, off64_t at) {
  REAL(pwrite64);
  if (write_fails(fd, &size)) return -1;
  struct iovec part = {(void *) from, size};
  return root ? write_parts(fd, &part, 1, at) : real(fd, from, size, at);
}

ssize_t pwrite(int fd, const void *from, size_t size, off_t at) {
  return pwrite64(fd, from, size, at);
}

ssize_t send(int fd, const void *from, size_t size, int flags) {
  REAL(send);
  struct call call = enter("write", fd);
  return leave(call, real(fd, from, size, flags));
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

#define OPEN(directory) { \
  va_list more; \
  va_start(more, flags); \
  int mode = flags & O_CREAT ? va_arg(more, int) : 0; \
  va_end(more); \
  return open_at(directory, path, flags, mode); \
}

int open(const char *path, int flags, ...) OPEN(AT_FDCWD)
int open64(const char *path, int flags, ...) OPEN(AT_FDCWD)
int openat(int directory, const char *path, int flags, ...) OPEN(directory)
int openat64(int directory, const char *path, int flags, ...) OPEN(directory)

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
  char both[2 * PATH_BYTES + 2];
  snprintf(both, sizeof both, "%s\n%s", from, to);
  lock();
  return named(RENAME, both, real(from, to));
}

int clock_gettime(clockid_t clock, struct timespec *now) {
  REAL(clock_gettime);
  int result = real(clock, now);
  if (clock == CLOCK_REALTIME) now->tv_sec += clock_shift();
  return result;
}

int gettimeofday(struct timeval *now, void *zone) {
  REAL(gettimeofday);
  int result = real(now, zone);
  now->tv_sec += clock_shift();
  return result;
}
