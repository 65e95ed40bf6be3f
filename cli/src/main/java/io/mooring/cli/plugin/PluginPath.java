package io.mooring.cli.plugin;

import io.mooring.api.os.FileOps;
import io.mooring.base.StartupException;
import io.mooring.member.datadir.Engines;
import java.io.File;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Finds the plug-ins: first the entries of {@code MOORING_CLASSPATH}, then the jars in the plug-in
 * directory. The working directory is never searched unless an entry names it.
 */
final class PluginPath {

  static final String CLASSPATH_VARIABLE = "MOORING_CLASSPATH";
  static final String DIRECTORY_VARIABLE = "MOORING_PLUGIN_DIR";

  private final Set<Path> found = new LinkedHashSet<>();

  private PluginPath() {}

  /**
   * Returns the real paths of the jars and class directories, without duplicates.
   *
   * @param defaultDirectory the plug-in directory if the environment specifies none; need not exist
   * @throws StartupException if a path is missing or unreadable; the message names it
   */
  static List<Path> of(Map<String, String> environment, Path defaultDirectory) {
    PluginPath path = new PluginPath();
    for (String entry :
        environment.getOrDefault(CLASSPATH_VARIABLE, "").split(File.pathSeparator, -1)) {
      if (entry.equals("*") || entry.endsWith(File.separator + "*")) {
        path.add(CLASSPATH_VARIABLE, entry.substring(0, entry.length() - 1), true);
      } else if (!entry.isEmpty()) {
        path.add(CLASSPATH_VARIABLE, entry, false);
      }
    }
    String directory = environment.getOrDefault(DIRECTORY_VARIABLE, "");
    if (!directory.isEmpty()) {
      path.add(DIRECTORY_VARIABLE, directory, true);
    } else if (Files.exists(defaultDirectory)) {
      path.add("plug-in directory", defaultDirectory.toString(), true);
    }
    return new ArrayList<>(path.found);
  }

  /** Returns the {@code plugins} directory in Mooring's installation directory. */
  static Path defaultDirectory() {
    return directoryFor(Path.of(Engines.origin(PluginPath.class)));
  }

  /**
   * Returns the plug-in directory for the main jar, which is either directly in the installation
   * directory, in a package's {@code lib}, or in {@code cli/target}.
   */
  static Path directoryFor(Path jar) {
    Path home = jar.toAbsolutePath().resolve("..").normalize();
    String up = home.endsWith("lib") ? ".." : home.endsWith("cli/target") ? "../.." : "";
    return home.resolve(up).normalize().resolve("plugins");
  }

  private void add(String source, String entry, boolean directoryOfJars) {
    String currentEntry = entry;
    try {
      for (Path file : directoryOfJars ? jarsIn(Path.of(entry)) : List.of(Path.of(entry))) {
        currentEntry = file.toString();
        found.add(file.toRealPath());
      }
    } catch (IOException | InvalidPathException e) {
      throw new StartupException(
          PluginJar.oneLine(source + ": " + currentEntry + ": " + reason(e)), e);
    }
  }

  private static List<Path> jarsIn(Path directory) throws IOException {
    return FileOps.list(directory).stream().filter(PluginPath::isJar).sorted().toList();
  }

  /**
   * Whether a file is a jar. Excludes hidden files, which editors, macOS and incomplete copies
   * leave behind.
   */
  private static boolean isJar(Path file) {
    String name = file.getFileName().toString().toLowerCase(Locale.ROOT);
    return name.endsWith(".jar") && !name.startsWith(".");
  }

  private static String reason(Exception e) {
    if (e instanceof NoSuchFileException) {
      return "no such file or directory";
    } else if (e instanceof NotDirectoryException) {
      return "not a directory";
    }
    return e instanceof AccessDeniedException ? "permission denied" : e.toString();
  }
}
