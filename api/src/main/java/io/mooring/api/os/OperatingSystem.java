package io.mooring.api.os;

import java.io.File;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/** The system on which this process runs, described by what it does. */
public final class OperatingSystem {

  /** For messages and reports, such as {@code Linux} or {@code Windows 11}. */
  public static final String NAME = System.getProperty("os.name");

  static final boolean LINUX = NAME.equals("Linux");
  static final boolean WINDOWS = NAME.startsWith("Windows");

  /** Whether a file becomes as large as its memory map. */
  public static final boolean EXTENDS_MAPPED_FILES = WINDOWS;

  /** Whether the file of a native library can be deleted while the library is loaded. */
  public static final boolean DELETES_LOADED_LIBRARIES = !WINDOWS;

  /** Whether a socket may listen on a port that another has bound, if both have SO_REUSEADDR. */
  public static final boolean SHARES_BOUND_PORTS = LINUX;

  /** The input of a child process that gets none. */
  public static final File NULL_DEVICE = new File(WINDOWS ? "NUL" : "/dev/null");

  /** The charset of file names in native code. On Windows it is what a library converts from. */
  public static final Charset PATH_CHARSET =
      WINDOWS
          ? StandardCharsets.UTF_8
          : Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));

  private static final int ENOSPC = 28;
  private static final int EDQUOT = LINUX ? 122 : 69;
  private static final int ERROR_HANDLE_DISK_FULL = 39;
  private static final int ERROR_DISK_FULL = 112;

  /** The error numbers of a full disk, and of a user's full quota on it. */
  public static final Set<Integer> DISK_FULL_ERRORS =
      WINDOWS ? Set.of(ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL) : Set.of(ENOSPC, EDQUOT);

  private OperatingSystem() {}

  /** Whether the C library of this process is musl, as in Alpine. Blocks. */
  public static boolean hasMusl() {
    return ProcFs.lines("self/maps").stream().anyMatch(line -> line.contains("/ld-musl-"));
  }

  /** Returns the name of a program's file. */
  public static String executable(String program) {
    return WINDOWS ? program + ".exe" : program;
  }
}
