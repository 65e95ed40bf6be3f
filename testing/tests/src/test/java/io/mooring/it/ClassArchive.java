package io.mooring.it;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.mooring.api.os.TemporaryDirectory;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The JVM's AOT cache of the classes that startup loads. It is created once for each jar, as the
 * launcher does. The process tests start hundreds of JVMs, and the cache saves almost two thirds of
 * the CPU time of each startup.
 */
final class ClassArchive {

  private static final long LIMIT_SECONDS = 300;

  /** {@code mvn verify} starts too few processes to win back the time that the archive takes. */
  private static final boolean WANTED = Boolean.getBoolean("class.archive");

  private static final Map<Path, List<String>> FLAGS = new ConcurrentHashMap<>();

  private ClassArchive() {}

  /** Returns the JVM flags that use the archive, or none if the archive cannot be made. */
  static List<String> flags(Path jar) {
    return WANTED ? FLAGS.computeIfAbsent(jar, ClassArchive::make) : List.of();
  }

  private static List<String> make(Path jar) {
    String name = "it-%s-%s.archive".formatted(jar.getFileName(), Runtime.version().feature());
    Path archive = ServerProcess.jar().resolveSibling(name);
    try (FileChannel turn = FileChannel.open(Path.of(archive + ".lock"), CREATE, WRITE)) {
      turn.lock(); // one JVM rehearses, and the other finds its archive
      boolean fresh =
          Files.exists(archive)
              && Files.getLastModifiedTime(archive).compareTo(Files.getLastModifiedTime(jar)) > 0;
      if (!fresh) {
        rehearse(jar, archive);
      }
      // Replaying the training would compile methods that most tests never call.
      return List.of(
          "-XX:AOTCache=" + archive,
          "-XX:+UnlockDiagnosticVMOptions",
          "-XX:-AOTReplayTraining",
          // At a random address, each process would copy and patch the whole archive.
          "-XX:ArchiveRelocationMode=0",
          // Without classes to load, a short-lived member spends most of its time in the
          // interpreter.
          "-XX:CompileThresholdScaling=0.5",
          "-Xlog:aot*=off",
          "-Xlog:cds*=off");
    } catch (IOException | InterruptedException e) {
      System.err.println("no class archive, so starts are slower: " + e);
      return List.of();
    }
  }

  private static void rehearse(Path jar, Path archive) throws IOException, InterruptedException {
    try (TemporaryDirectory stage = TemporaryDirectory.create("rehearsal")) {
      rehearse(jar, archive, stage.path());
    }
  }

  private static void rehearse(Path jar, Path archive, Path stage)
      throws IOException, InterruptedException {
    Path made = stage.resolve("classes");
    List<String> command = new ArrayList<>(ServerProcess.jvm());
    command.addAll(
        List.of(
            "-XX:AOTCacheOutput=" + made,
            "-jar",
            jar.toString(),
            "rehearse",
            stage.resolve("data").toString()));
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(stage.resolve("output").toFile())
            .start();
    if (!process.waitFor(LIMIT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
      process.destroyForcibly();
      throw new IOException("no archive: " + Files.readString(stage.resolve("output")));
    }
    Files.move(made, archive, StandardCopyOption.REPLACE_EXISTING);
  }
}
