package io.mooring.it.cluster;

import io.mooring.testing.Tools;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The library of the resource {@code preload.c}, which stands between a member and the system. */
public final class Preload {

  private static @Nullable Preload compiled;

  private final Path library;

  private Preload(Path library) {
    this.library = library;
  }

  /** Returns the library, which the first call compiles. Skips the test without a C compiler. */
  public static synchronized Preload library() throws IOException, InterruptedException {
    if (compiled == null) {
      compiled = new Preload(compile(Tools.need("cc", "gcc")));
    }
    return compiled;
  }

  private static Path compile(Path compiler) throws IOException, InterruptedException {
    Path library = Files.createTempFile("preload", ".so").toAbsolutePath();
    library.toFile().deleteOnExit();
    Process process =
        new ProcessBuilder(
                compiler.toString(),
                "-shared",
                "-fPIC",
                "-o",
                library.toString(),
                "-xc",
                "-",
                "-ldl")
            .redirectErrorStream(true)
            .start();
    try (InputStream source = Preload.class.getResourceAsStream("preload.c");
        OutputStream input = process.getOutputStream()) {
      source.transferTo(input);
    }
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (process.waitFor() != 0) {
      throw new IllegalStateException(output);
    }
    return library;
  }

  /**
   * Returns a program that loads the library.
   *
   * @param variables as {@code NAME=value}; they turn its parts on
   */
  public Program into(Program program, String... variables) {
    // LD_PRELOAD cannot name a path with a space.
    Stream<String> loading =
        Stream.of("LD_LIBRARY_PATH=" + library.getParent(), "LD_PRELOAD=" + library.getFileName());
    return program.withEnvironment(
        Stream.concat(loading, Stream.of(variables)).toArray(String[]::new));
  }
}
