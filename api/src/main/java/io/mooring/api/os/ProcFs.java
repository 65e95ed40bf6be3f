package io.mooring.api.os;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;

/** Reads Linux's {@code /proc}. On other systems, every file appears to be missing. */
public final class ProcFs {

  private static final Path ROOT = Path.of("/proc");

  /** Whether procfs is available. On Windows, {@code /proc} could be an ordinary directory. */
  public static final boolean AVAILABLE =
      OperatingSystem.LINUX && Files.exists(ROOT.resolve("self"));

  private ProcFs() {}

  /** Returns the path of an entry such as {@code self/fd}. */
  public static Path path(String entry) throws NoSuchFileException {
    Path path = ROOT.resolve(entry);
    if (!AVAILABLE) {
      throw new NoSuchFileException(path.toString());
    }
    return path;
  }

  /** Reads a file as ISO 8859-1, because the thread and file names in it may be arbitrary bytes. */
  public static String read(String file) throws IOException {
    return Files.readString(path(file), StandardCharsets.ISO_8859_1);
  }

  /** Returns the lines of a file, or an empty list if it cannot be read. */
  public static List<String> lines(String file) {
    try {
      return read(file).lines().toList();
    } catch (IOException e) {
      return List.of();
    }
  }

  /** Returns the names in a directory, or an empty list if it cannot be read. */
  public static List<String> list(String directory) {
    String[] names = AVAILABLE ? ROOT.resolve(directory).toFile().list() : null;
    return names == null ? List.of() : List.of(names);
  }
}
