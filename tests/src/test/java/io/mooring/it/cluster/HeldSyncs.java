package io.mooring.it.cluster;

import io.mooring.testing.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the disks of members hang: a write neither finishes nor fails. Cloud volumes do this while
 * they switch to another path.
 *
 * <p>A preloaded library blocks the sync calls of a member for as long as a file exists. This class
 * compiles the library; without a compiler the test is skipped.
 */
public final class HeldSyncs {

  private static final String LIBRARY =
      """
      #define _GNU_SOURCE
      #include <dlfcn.h>
      #include <stdlib.h>
      #include <unistd.h>

      static int held(const char *name, int fd) {
        const char *file = getenv("SYNCS_HELD_WHILE");
        while (file && access(file, F_OK) == 0) {
          usleep(10000);
        }
        int (*real)(int) = (int (*)(int)) dlsym(RTLD_NEXT, name);
        return real(fd);
      }

      int fdatasync(int fd) { return held("fdatasync", fd); }
      int fsync(int fd) { return held("fsync", fd); }
      """;

  private final Path directory;
  private final Path library;

  /** Compiles the library in a directory, which also has the files that hold the members. */
  public HeldSyncs(Path directory) throws IOException, InterruptedException {
    this.directory = directory;
    this.library = Tools.compileLibrary(directory, "hold", LIBRARY);
  }

  /** Returns the programs of some members, whose disks can be held from then on. */
  public List<Program> over(List<Program> members) {
    List<Program> programs = new ArrayList<>();
    for (Program program : members) {
      Path file = file(programs.size());
      programs.add(program.withEnvironment("LD_PRELOAD=" + library, "SYNCS_HELD_WHILE=" + file));
    }
    return programs;
  }

  public void hold(int member) throws IOException {
    Files.createFile(file(member));
  }

  public void release(int member) throws IOException {
    Files.delete(file(member));
  }

  private Path file(int member) {
    return directory.resolve("hold-" + member);
  }
}
