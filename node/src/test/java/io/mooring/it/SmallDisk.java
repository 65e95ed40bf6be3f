package io.mooring.it;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Gives a process an empty disk of its own, where Linux allows a user to mount one. */
public final class SmallDisk {

  private SmallDisk() {}

  /**
   * Wraps a command so that it sees the disk at a directory. The disk disappears when the command
   * ends.
   *
   * @param size as {@code mount} takes it, such as {@code 150m}
   */
  public static List<String> around(Path directory, String size, List<String> command) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "unshare",
                "--user",
                "--map-root-user",
                "--mount",
                "sh",
                "-c",
                "mount -t tmpfs -o mode=700,size=" + size + " tmpfs \"$0\" && exec \"$@\"",
                directory.toString()));
    all.addAll(command);
    return all;
  }

  /** Returns whether this user can mount a disk at a directory. */
  public static boolean canMount(Path directory) throws InterruptedException {
    try {
      return new ProcessBuilder(around(directory, "1m", List.of("true"))).start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
