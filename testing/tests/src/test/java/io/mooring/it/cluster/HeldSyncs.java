package io.mooring.it.cluster;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the disks of members hang: a write neither finishes nor fails. Cloud volumes do this while
 * they switch to another path.
 *
 * <p>{@link Preload} blocks the sync calls of a member for as long as a file exists.
 */
public final class HeldSyncs {

  private final Path directory;
  private final Preload library;

  /** Uses a directory for the files that hold the members. */
  public HeldSyncs(Path directory) throws IOException, InterruptedException {
    this.directory = directory;
    this.library = Preload.library();
  }

  /** Returns the programs of some members, whose disks can be held from then on. */
  public List<Program> over(List<Program> members) {
    List<Program> programs = new ArrayList<>();
    for (Program program : members) {
      Path file = file(programs.size());
      programs.add(library.into(program, "SYNCS_HELD_WHILE=" + file));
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
