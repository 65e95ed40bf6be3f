package io.mooring.sim.mutant;

import io.mooring.testing.Sources;
import java.io.IOException;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Plants a bug by replacing a piece of the program's source text.
 *
 * @param className the changed class, without {@code io.mooring}
 * @param correct must occur there once; its indentation does not count
 */
public record SourceChange(String className, String correct, String wrong) {

  private static final JavaCompiler COMPILER = ToolProvider.getSystemJavaCompiler();

  /** Shared, because indexing the class path takes longer than compiling one class. */
  private static final StandardJavaFileManager FILES =
      COMPILER.getStandardFileManager(null, null, StandardCharsets.UTF_8);

  /** Returns the source text of the class with the bug. */
  private String source() throws IOException {
    String text = squeezed(Files.readString(file()));
    String wanted = squeezed(correct).strip();
    int at = text.indexOf(wanted);
    if (at < 0 || text.indexOf(wanted, at + 1) >= 0) {
      throw new IllegalStateException(
          "a bug does not fit " + className + " any more: this must occur there once: " + correct);
    }
    return text.substring(0, at) + wrong + text.substring(at + wanted.length());
  }

  /** Compiles the changed class alone, below a directory, and returns the root of its classes. */
  public Path compile(Path directory) throws IOException {
    Path changed = directory.resolve("source").resolve(file().getFileName());
    Files.createDirectories(changed.getParent());
    Files.writeString(changed, source());
    Path classes = Files.createDirectories(directory.resolve("classes"));
    StringWriter messages = new StringWriter();
    List<String> options =
        List.of("-proc:none", "-nowarn", "-d", classes.toString(), "-cp", classPath());
    boolean compiled;
    synchronized (FILES) {
      compiled =
          COMPILER
              .getTask(messages, FILES, null, options, null, FILES.getJavaFileObjects(changed))
              .call();
    }
    if (!compiled) {
      throw new IllegalStateException(className + " does not compile with its bug:\n" + messages);
    }
    return classes;
  }

  /**
   * Returns the test's class path. Surefire starts it with a jar that only refers to the others.
   */
  public static String classPath() {
    return System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
  }

  private Path file() {
    String path = "src/main/java/io/mooring/" + className.replace('.', '/') + ".java";
    return Sources.modules().stream()
        .map(module -> module.resolve(path))
        .filter(Files::exists)
        .findFirst()
        .orElseThrow(() -> new IllegalStateException("no module has the class " + className));
  }

  /** Ignores indentation, so that a bug fits after lines were formatted differently. */
  private static String squeezed(String text) {
    return text.replaceAll("(?m)^ +", "");
  }
}
