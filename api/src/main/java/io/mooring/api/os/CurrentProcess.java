package io.mooring.api.os;

import com.sun.management.UnixOperatingSystemMXBean;
import com.sun.security.auth.module.UnixSystem;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The user, file descriptors and terminal of this process. {@link ProcFs} is asked first: the JVM's
 * management classes take a tenth of the time of a start to load.
 */
public final class CurrentProcess {

  /** The bits of a file's mode that hold its type, and the type of a character device. */
  private static final int S_IFMT = 0xf000;

  private static final int S_IFCHR = 0x2000;

  private CurrentProcess() {}

  /** Returns the user's id; {@link FileModes#NO_USER} on a system without such numbers. */
  public static int userId() throws IOException {
    if (ProcFs.AVAILABLE) {
      return FileModes.ownerId(ProcFs.path("self"));
    }
    return OperatingSystem.WINDOWS ? FileModes.NO_USER : (int) new UnixSystem().getUid();
  }

  /** How many files and sockets it may open; {@link Integer#MAX_VALUE} without a known limit. */
  public static int descriptorLimit() {
    String name = "Max open files";
    for (String line : ProcFs.lines("self/limits")) {
      if (line.startsWith(name)) {
        String soft = line.substring(name.length()).strip().split(" ", 2)[0];
        return soft.equals("unlimited") ? Integer.MAX_VALUE : limit(Long.parseLong(soft));
      }
    }
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? limit(unix.getMaxFileDescriptorCount())
        : Integer.MAX_VALUE;
  }

  private static int limit(long count) {
    return count > 0 && count < Integer.MAX_VALUE ? (int) count : Integer.MAX_VALUE;
  }

  /** Counts the open files and sockets; 0 if the system does not tell. */
  public static int descriptorCount() {
    if (OperatingSystem.LINUX) {
      return ProcFs.list("self/fd").size();
    }
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? (int) unix.getOpenFileDescriptorCount()
        : 0;
  }

  /**
   * Whether the standard input (0), output (1) or error (2) is a terminal. The JDK only tells
   * whether both the input and the output are.
   */
  @SuppressWarnings("SystemConsoleNull") // where it is never null, the type of the file decides
  public static boolean isTerminal(int descriptor) {
    try {
      String device = Files.readSymbolicLink(ProcFs.path("self/fd/" + descriptor)).toString();
      return device.matches("/dev/(pts/|tty|console).*");
    } catch (IOException e) {
      return System.console() != null && mayBeDevice(descriptor);
    }
  }

  /** On macOS: false for a file, a pipe or a socket. */
  private static boolean mayBeDevice(int descriptor) {
    try {
      int mode = (Integer) Files.getAttribute(Path.of("/dev/fd/" + descriptor), "unix:mode");
      return (mode & S_IFMT) == S_IFCHR;
    } catch (IOException | UnsupportedOperationException e) {
      return true;
    }
  }
}
