package io.mooring.api.os;

import com.sun.management.UnixOperatingSystemMXBean;
import com.sun.security.auth.module.UnixSystem;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Provides the user, file descriptors and terminal of this process. {@link ProcFs} is tried first,
 * because loading the JVM's management classes would take a tenth of the startup time.
 */
public final class CurrentProcess {

  // From sys/stat.h: the mask for a mode's file type, and the file type of a character device.
  private static final int S_IFMT = 0xf000;

  private static final int S_IFCHR = 0x2000;

  private CurrentProcess() {}

  /** Returns the user ID, or {@link FileModes#NO_USER} on a system without numeric user IDs. */
  public static int userId() throws IOException {
    if (ProcFs.AVAILABLE) {
      return FileModes.ownerId(ProcFs.path("self"));
    }
    return OperatingSystem.WINDOWS ? FileModes.NO_USER : (int) new UnixSystem().getUid();
  }

  /** Returns the limit on open files and sockets, or {@link Integer#MAX_VALUE} if none is known. */
  public static int descriptorLimit() {
    String name = "Max open files";
    for (String line : ProcFs.lines("self/limits")) {
      if (line.startsWith(name)) {
        String soft = line.substring(name.length()).strip().split(" ", 2)[0];
        return soft.equals("unlimited") ? Integer.MAX_VALUE : toIntLimit(Long.parseLong(soft));
      }
    }
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? toIntLimit(unix.getMaxFileDescriptorCount())
        : Integer.MAX_VALUE;
  }

  private static int toIntLimit(long count) {
    return count > 0 && count < Integer.MAX_VALUE ? (int) count : Integer.MAX_VALUE;
  }

  /** Returns the number of open files and sockets, or 0 if the system does not report it. */
  public static int descriptorCount() {
    if (OperatingSystem.LINUX) {
      return ProcFs.list("self/fd").size();
    }
    return ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
        ? (int) unix.getOpenFileDescriptorCount()
        : 0;
  }

  /**
   * Returns whether stdin (0), stdout (1) or stderr (2) is a terminal. The JDK only reports whether
   * stdin and stdout both are.
   */
  @SuppressWarnings("SystemConsoleNull") // on JDKs where it is never null, mayBeDevice decides
  public static boolean isTerminal(int descriptor) {
    try {
      String device = Files.readSymbolicLink(ProcFs.path("self/fd/" + descriptor)).toString();
      return device.matches("/dev/(pts/|tty|console).*");
    } catch (IOException e) {
      return System.console() != null && mayBeDevice(descriptor);
    }
  }

  /** The macOS fallback: returns false for a regular file, a pipe or a socket. */
  private static boolean mayBeDevice(int descriptor) {
    try {
      int mode = (Integer) Files.getAttribute(Path.of("/dev/fd/" + descriptor), "unix:mode");
      return (mode & S_IFMT) == S_IFCHR;
    } catch (IOException | UnsupportedOperationException e) {
      return true;
    }
  }
}
