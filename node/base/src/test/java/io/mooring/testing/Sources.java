package io.mooring.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Finds the project's own files, from any working directory inside the project. */
public final class Sources {

  private Sources() {}

  /** Returns the root of the project, which contains the launcher and the modules. */
  public static Path root() {
    Path at = Path.of("").toAbsolutePath();
    while (at != null && !Files.exists(at.resolve("api/pom.xml"))) {
      at = at.getParent();
    }
    if (at == null) {
      throw new IllegalStateException("no project above the working directory");
    }
    return at;
  }

  /** Returns the directories of the modules, also of those beneath another. */
  public static List<Path> modules() {
    try (Stream<Path> found = Files.walk(root(), 2)) {
      return found
          .filter(path -> !path.equals(root()) && !path.startsWith(root().resolve("examples")))
          .filter(path -> !path.startsWith(root().resolve("target")))
          .filter(path -> Files.exists(path.resolve("pom.xml")))
          .sorted()
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the handwritten Java files of every module, main and tests, in a stable order. */
  public static List<Path> javaFiles() {
    List<Path> files = new ArrayList<>();
    try {
      for (Path module : modules()) {
        for (String kind : List.of("src/main/java", "src/test/java")) {
          Path directory = module.resolve(kind);
          if (Files.isDirectory(directory)) {
            try (Stream<Path> below = Files.walk(directory)) {
              below.filter(path -> path.toString().endsWith(".java")).forEach(files::add);
            }
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return files.stream().sorted().toList();
  }

  /** Returns the text of a file. */
  public static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a file's path from the root, with slashes. */
  public static String name(Path file) {
    return root().relativize(file).toString().replace('\\', '/');
  }
}
