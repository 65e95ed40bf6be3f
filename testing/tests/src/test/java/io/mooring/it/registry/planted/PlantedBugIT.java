package io.mooring.it.registry.planted;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.sim.mutant.SourceChange;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;

/** The tests of the registry's guarantees fail when a guarantee is broken. */
class PlantedBugIT {

  /** The server in the test kit, which is the same jar as that of {@code mooring}. */
  private static final String SERVER_JAR = "META-INF/mooring/server.jar";

  /** A change of the program or of a test that displaces a bug shows here at once. */
  @ParameterizedTest
  @EnumSource(PlantedBug.class)
  @Tag("gate")
  void everyBugCompilesAndHasItsTest(PlantedBug bug, @TempDir Path directory) throws IOException {
    assertThat(bug.change().compile(directory)).isNotEmptyDirectory();
    assertThat(DiscoverySelectors.selectMethod(bug.test()).getJavaMethod()).isNotNull();
  }

  @ParameterizedTest
  @EnumSource(PlantedBug.class)
  @Tag("planted")
  void everyBugIsFound(PlantedBug bug, @TempDir Path directory) throws Exception {
    Path classes = bug.change().compile(directory);
    Path server = serverWith(classes);
    Path failures = directory.resolve("failures");
    Path output = directory.resolve("output");
    Process test =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-ea",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                "-Djava.io.tmpdir=" + directory,
                "-Dmooring.jar=" + server,
                "-Dvolume=short",
                "-Dregistry.expected=" + bug.symptom(),
                "-cp",
                classes + File.pathSeparator + SourceChange.classPath(),
                SingleTestRunner.class.getName(),
                bug.test(),
                failures.toString())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(test.waitFor(5, MINUTES)).as("%s has ended", bug.test()).isTrue();
    } finally {
      test.descendants().forEach(ProcessHandle::destroyForcibly);
      test.destroyForcibly();
    }
    assertThat(test.exitValue()).as(Files.readString(output)).isZero();
    assertThat(Files.readString(failures))
        .as("how %s fails", bug.test())
        .containsPattern(bug.symptom());
  }

  /** Puts a copy of the server that has these classes beside them, where the kit finds it first. */
  private static Path serverWith(Path classes) throws IOException {
    List<Path> changed;
    try (Stream<Path> files = Files.walk(classes)) {
      changed = files.filter(Files::isRegularFile).toList();
    }
    Path server = classes.resolve(SERVER_JAR);
    Files.createDirectories(server.getParent());
    try (InputStream original = PlantedBugIT.class.getResourceAsStream("/" + SERVER_JAR)) {
      Files.copy(original, server);
    }
    try (FileSystem jar = FileSystems.newFileSystem(server)) {
      for (Path file : changed) {
        Path entry = jar.getPath(classes.relativize(file).toString());
        Files.copy(file, entry, StandardCopyOption.REPLACE_EXISTING);
      }
    }
    return server;
  }
}
