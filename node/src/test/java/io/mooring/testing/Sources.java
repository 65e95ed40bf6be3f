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

  /** Returns the handwritten Java files of every module, main and tests, in a stable order. */
  public static List<Path> javaFiles() {
    List<Path> files = new ArrayList<>();
    try (Stream<Path> modules = Files.list(root())) {
      for (Path module : modules.filter(path -> Files.exists(path.resolve("pom.xml"))).toList()) {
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
