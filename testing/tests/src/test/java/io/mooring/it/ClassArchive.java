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
import java.util.concurrent.TimeUnit;

/**
 * The JVM's archive of the classes that a start loads (class data sharing). It is made once for
 * each jar, in the same way as by the launcher. The process tests start about a hundred JVMs;
 * without the archive they still work, but are slower.
 */
final class ClassArchive {

  private static final long LIMIT_SECONDS = 180;

  /** {@code mvn verify} starts too few processes to win back the time that the archive takes. */
  private static final boolean WANTED = Boolean.getBoolean("class.archive");

  /** Creates the archive when the first process starts. */
  private static final class Holder {
    static final List<String> FLAGS = make(ServerProcess.jar());
  }

  private ClassArchive() {}

  /** Returns the JVM flags that use the archive, or none if the archive cannot be made. */
  static List<String> flags() {
    return WANTED ? Holder.FLAGS : List.of();
  }

  private static List<String> make(Path jar) {
    Path archive = jar.resolveSibling("it-" + Runtime.version().feature() + ".jsa");
    try (FileChannel turn = FileChannel.open(Path.of(archive + ".lock"), CREATE, WRITE)) {
      turn.lock(); // one JVM rehearses, and the other finds its archive
      boolean fresh =
          Files.exists(archive)
              && Files.getLastModifiedTime(archive).compareTo(Files.getLastModifiedTime(jar)) > 0;
      if (!fresh) {
        rehearse(jar, archive);
      }
      return List.of("-XX:SharedArchiveFile=" + archive, "-Xlog:cds=off", "-Xlog:cds+dynamic=off");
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
    Path made = stage.resolve("classes.jsa");
    List<String> command = new ArrayList<>(ServerProcess.jvm());
    command.addAll(
        List.of(
            "-XX:ArchiveClassesAtExit=" + made,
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
