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
 * Tells a start whether the runs before it give a reason to distrust the store. The file {@code
 * RUNNING} of the data directory exists from a start to a clean stop:
 *
 * <pre>
 *   process id | runs in a row that have verified nothing | working directory
 * </pre>
 *
 * <p>A crash in native code differs from a kill only by the JVM's error report. A failed native
 * assertion leaves none, and a new container has lost it, so repeated deaths count as a crash, too.
 * The file is a hint: it is not synced, and no failure to use it stops a member. All methods block.
 */
final class RunRecord {

  private static final Logger LOG = LoggerFactory.getLogger(RunRecord.class);

  /** So many runs in a row may die before their first complete verification. */
  static final int MAX_UNVERIFIED_RUNS = 3;

  private static final Pattern LINE = Pattern.compile("([0-9]{1,18}) ([0-9]{1,9}) (.+)\n");
  private static final String ERROR_FILE = "-XX:ErrorFile=";
  private static final String DEFAULT_REPORT = "hs_err_pid%p.log";

  private final Path file;

  /** Until then the file describes an earlier run, which a start that fails must not forget. */
  private volatile boolean written;

  RunRecord(Path root) {
    file = DataFile.RUNNING.in(root);
  }

  /** Returns why the last run may have crashed in native code, or null. */
  @Nullable String suspectedCrash() {
    Matcher last = read();
    if (!last.matches()) {
      return null;
    }
    if (Integer.parseInt(last.group(2)) >= MAX_UNVERIFIED_RUNS) {
      return "the last " + last.group(2) + " runs exited before verification completed";
    }
    for (String pattern : reportNames()) {
      File named = new File(pattern.replace("%p", last.group(1)));
      File report = named.isAbsolute() ? named : new File(last.group(3), named.getPath());
      if (report.lastModified() >= file.toFile().lastModified()) {
        return "the previous run crashed; see " + report;
      }
    }
    return null;
  }

  void started() {
    Matcher last = read();
    write(last.matches() ? Integer.parseInt(last.group(2)) + 1 : 1);
  }

  void verified() {
    write(0);
  }

  void stopped() {
    try {
      if (written) {
        Files.deleteIfExists(file);
      }
    } catch (IOException e) {
      LOG.debug("cannot delete {}", file, e);
    }
  }

  /** Where a JVM with the options of this one tries to write its report. */
  private static List<String> reportNames() {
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
    } catch (IOException absentOrDamaged) {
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
