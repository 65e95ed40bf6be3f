package io.mooring.api.os;

import java.io.File;
import java.util.Set;

/** Describes the current operating system in terms of its capabilities. */
public final class OperatingSystem {

  /** The name to show in messages and reports, such as {@code Linux} or {@code Windows 11}. */
  public static final String NAME = System.getProperty("os.name");

  static final boolean LINUX = NAME.equals("Linux");
  static final boolean WINDOWS = NAME.startsWith("Windows");

  /** Whether mapping a file extends it to the size of the mapping. */
  public static final boolean EXTENDS_MAPPED_FILES = WINDOWS;

  /** Whether a native library's file can be deleted while the library is loaded. */
  public static final boolean DELETES_LOADED_LIBRARIES = !WINDOWS;

  /**
   * Whether a socket can listen on a port that another socket has bound, if both set SO_REUSEADDR.
   */
  public static final boolean SHARES_BOUND_PORTS = LINUX;

  /** The stdin for a child process that takes no input. */
  public static final File NULL_DEVICE = new File(WINDOWS ? "NUL" : "/dev/null");

  private static final int ENOSPC = 28;
  private static final int EDQUOT = LINUX ? 122 : 69;
  private static final int ERROR_HANDLE_DISK_FULL = 39;
  private static final int ERROR_DISK_FULL = 112;

  /** The error numbers for a full disk and for an exceeded disk quota. */
  public static final Set<Integer> DISK_FULL_ERRORS =
      WINDOWS ? Set.of(ERROR_HANDLE_DISK_FULL, ERROR_DISK_FULL) : Set.of(ENOSPC, EDQUOT);

  private OperatingSystem() {}

  /** Returns whether this process uses musl as its C library, as on Alpine. Blocks. */
  public static boolean hasMusl() {
    return ProcFs.lines("self/maps").stream().anyMatch(line -> line.contains("/ld-musl-"));
  }

  /** Returns the file name of a program's executable. */
  public static String executable(String program) {
    return WINDOWS ? program + ".exe" : program;
  }
}
