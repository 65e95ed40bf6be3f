package io.mooring.member;

import io.mooring.api.os.FileModes;
import io.mooring.member.datadir.DataFile;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells startup whether previous runs give a reason to distrust the store. The {@code RUNNING} file
 * in the data directory exists from startup until a clean shutdown:
 *
 * <pre>
 *   process ID | consecutive runs without a complete verification | working directory
 * </pre>
 *
 * <p>Only the JVM's error report distinguishes a native crash from a kill. A failed native
 * assertion leaves no report, and a report is lost when its container is replaced, so repeated
 * unclean exits also count as a crash. The file is only a hint: it is not synced, and I/O errors on
 * it never stop a member. All methods block.
 */
final class CrashDetector {

  private static final Logger LOG = LoggerFactory.getLogger(CrashDetector.class);

  /**
   * A crash is assumed once this many consecutive runs exit uncleanly without completing
   * verification.
   */
  static final int MAX_UNVERIFIED_RUNS = 3;

  private static final Pattern LINE = Pattern.compile("([0-9]{1,18}) ([0-9]{1,9}) (.+)\n");
  private static final String ERROR_FILE = "-XX:ErrorFile=";
  private static final String DEFAULT_REPORT = "hs_err_pid%p.log";

  private final Path file;

  /**
   * Whether this run has written the file. Until it has, the file describes an earlier run, and a
   * failed startup must not delete it.
   */
  private volatile boolean written;

  CrashDetector(Path root) {
    file = DataFile.RUNNING.in(root);
  }

  /** Returns the reason to suspect that the previous run crashed in native code, or null. */
  @Nullable String suspectedCrash() {
    Matcher previousRun = read();
    if (!previousRun.matches()) {
      return null;
    }
    if (Integer.parseInt(previousRun.group(2)) >= MAX_UNVERIFIED_RUNS) {
      return "the last " + previousRun.group(2) + " runs exited before verification completed";
    }
    for (String pattern : errorReportPatterns()) {
      File named = new File(pattern.replace("%p", previousRun.group(1)));
      File report = named.isAbsolute() ? named : new File(previousRun.group(3), named.getPath());
      if (report.lastModified() >= file.toFile().lastModified()) {
        return "the previous run crashed; see " + report;
      }
    }
    return null;
  }

  void recordStartup() {
    Matcher previousRun = read();
    write(previousRun.matches() ? Integer.parseInt(previousRun.group(2)) + 1 : 1);
  }

  void recordVerified() {
    write(0);
  }

  void recordCleanShutdown() {
    try {
      if (written) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      LOG.debug("cannot delete {}", file, e);
    }
  }

  /** Returns the paths at which a JVM with this one's options tries to write its error report. */
  private static List<String> errorReportPatterns() {
    List<String> names = new ArrayList<>(List.of(DEFAULT_REPORT, "/tmp/" + DEFAULT_REPORT));
    for (String option : ManagementFactory.getRuntimeMXBean().getInputArguments()) {
      if (option.startsWith(ERROR_FILE)) {
        names.add(option.substring(ERROR_FILE.length()));
      }
    }
    return names;
  }

  private Matcher read() {
    try {
      return LINE.matcher(Files.readString(file));
    } catch (IOException absentOrCorrupt) {
      return LINE.matcher("");
    }
  }

  private void write(int unverifiedRuns) {
    written = true;
    String line =
        ProcessHandle.current().pid()
            + " "
            + unverifiedRuns
            + " "
            + System.getProperty("user.dir")
            + "\n";
    try {
      if (!Files.exists(file)) {
        Files.createFile(file, FileModes.privateFile());
      }
      Files.writeString(file, line);
    } catch (IOException e) {
      LOG.debug("cannot write {}", file, e);
    }
  }
}
