package io.mooring.cli.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.os.OperatingSystem;
import io.mooring.base.Version;
import io.mooring.cli.plugin.Plugins;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/** Information about the running program: its version, engines and JVM command line. */
public final class ProgramInfo {

  /** Referenced by name, because the class is in a higher layer. */
  private static final String MAIN_CLASS = "io.mooring.server.Main";

  private ProgramInfo() {}

  /** Returns the names of all storage engines, including plug-ins. */
  public static Set<String> engineNames() {
    return Plugins.engines().names();
  }

  /** Returns the command that launches this program with the same JVM and JVM options. */
  public static List<String> javaCommand() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), MAIN_CLASS));
    return command;
  }

  /** Returns the text of {@code mooring --version}. */
  public static String versions() {
    return """
    Mooring Version: %s
    Git SHA: %s
    etcd Version: %s
    Storage engines: %s
    Java Version: %s
    OS/Arch: %s/%s
    """
        .formatted(
            Version.MOORING,
            commit(),
            Version.ETCD,
            String.join(", ", engineNames()),
            System.getProperty("java.version"),
            OperatingSystem.NAME.toLowerCase(Locale.ROOT),
            System.getProperty("os.arch"));
  }

  /**
   * Returns the Git commit of this build, with the suffix {@code -dirty} if there were uncommitted
   * changes.
   */
  public static String commit() {
    try (InputStream in = ProgramInfo.class.getResourceAsStream("commit")) {
      String commit = in == null ? "" : new String(in.readAllBytes(), UTF_8).strip();
      return commit.isEmpty() ? "unknown" : commit;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
