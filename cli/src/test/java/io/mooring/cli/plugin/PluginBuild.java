package io.mooring.cli.plugin;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;

/** Compiles engines and packs them into jars, as their authors would. */
public final class PluginBuild {

  private final Path classes;

  private PluginBuild(Path classes) {
    this.classes = classes;
  }

  /** Returns the source of a provider in the package {@code acme}. */
  public static String provider(String className, String engine, String open, String more) {
    return """
    package acme;
    import io.mooring.api.storage.*;
    import io.mooring.api.storage.ordered.*;
    public class %s implements EngineProvider {
      public String name() { return "%s"; }
      public int formatVersion() { return 1; }
      public MvccEngine open(EngineConfig config) { %s }
      %s
    }
    """
        .formatted(className, engine, open, more);
  }

  /**
   * Compiles sources in a directory.
   *
   * @param sources by the simple names of their classes
   */
  public static PluginBuild compile(Path directory, String classPath, Map<String, String> sources)
      throws IOException {
    Path classes = Files.createTempDirectory(directory, "classes");
    Path texts = Files.createTempDirectory(directory, "sources");
    List<String> arguments =
        new ArrayList<>(List.of("-proc:none", "-cp", classPath, "-d", classes.toString()));
    for (Map.Entry<String, String> source : sources.entrySet()) {
      Path file = texts.resolve(source.getKey() + ".java");
      arguments.add(Files.writeString(file, source.getValue()).toString());
    }
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, errors, errors, arguments.toArray(String[]::new));
    assertThat(status).as(errors.toString(StandardCharsets.UTF_8)).isZero();
    return new PluginBuild(classes);
  }

  /** Returns the files of a jar that has one class of {@code acme} with its nested classes. */
  public Map<String, byte[]> library(String className) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (Stream<Path> all = Files.list(classes.resolve("acme"))) {
      for (Path file : all.toList()) {
        if (file.getFileName().toString().matches(className + "(\\$.*)?\\.class")) {
          files.put("acme/" + file.getFileName(), Files.readAllBytes(file));
        }
      }
    }
    return files;
  }

  /** Returns the files of a jar that also declares that class as an engine. */
  public Map<String, byte[]> engine(String className) throws IOException {
    Map<String, byte[]> files = library(className);
    String declaration = "# a comment\nacme." + className + " \r\n";
    files.put(PluginJar.SERVICE_FILE, declaration.getBytes(StandardCharsets.UTF_8));
    return files;
  }

  /** Writes a jar and returns its real path. */
  public static Path pack(Path jar, Map<String, byte[]> files) throws IOException {
    Files.createDirectories(jar.getParent());
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        out.putNextEntry(new JarEntry(file.getKey()));
        out.write(file.getValue());
      }
    }
    return jar.toRealPath();
  }
}
