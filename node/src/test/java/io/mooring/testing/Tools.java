package io.mooring.testing;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Assumptions;

/** Finds external programs that some tests need, and free ports. */
public final class Tools {

  private static final int FIRST_PORT = 23_000;

  /** The ports of one test JVM, which no other test JVM uses at the same time. */
  private static final int PORTS = 750;

  private static final int RANGES = 12;

  /** Listens on the first port of this JVM's range until the JVM ends, so that others avoid it. */
  private static final ServerSocket RANGE = claimRange();

  private static final AtomicInteger NEXT_PORT = new AtomicInteger();

  private Tools() {}

  private static ServerSocket claimRange() {
    for (int i = 0; i < RANGES; i++) {
      try {
        return new ServerSocket(FIRST_PORT + i * PORTS, 1, InetAddress.getLoopbackAddress());
      } catch (IOException e) {
        // Another test JVM has this range; try the next one.
      }
    }
    throw new IllegalStateException("all ranges of ports are in use, from " + FIRST_PORT + " on");
  }

  /**
   * Returns the path of a program. If the program is missing, skips the test and names the program.
   */
  public static Path need(String program, String debianPackage) {
    return find(program, "Debian package " + debianPackage);
  }

  /** Like {@link #need}, for a program that comes from conda-forge. */
  public static Path needFromCondaForge(String program, String condaPackage) {
    return find(program, "conda-forge package " + condaPackage);
  }

  /** Like {@link #need}, for a program that {@code .ci/install} builds. */
  public static Path needFromInstallScript(String program) {
    return find(program, ".ci/install builds it");
  }

  private static Path find(String program, String source) {
    String path = System.getenv().getOrDefault("PATH", "");
    for (String directory : path.split(File.pathSeparator, -1)) {
      Path file = Path.of(directory, program);
      if (!directory.isEmpty() && Files.isExecutable(file)) {
        return file;
      }
    }
    Assumptions.abort("SKIPPED " + program + " is not installed (" + source + ")");
    throw new IllegalStateException("aborted");
  }

  /**
   * Returns a port that was free a moment ago. Within this JVM, the same port is not returned again
   * until all others have been tried.
   *
   * <p>The port is below the range that Linux uses for outgoing connections. So no other connection
   * can take it before the server starts, or while the server restarts.
   */
  public static int freePort() {
    int first = RANGE.getLocalPort() + 1;
    for (int tries = 1; tries < PORTS; tries++) {
      int port = first + Math.floorMod(NEXT_PORT.getAndIncrement(), PORTS - 1);
      try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        return socket.getLocalPort();
      } catch (IOException e) {
        // Another process uses this port; try the next one.
      }
    }
    throw new IllegalStateException("no free port from " + first + " on, of " + PORTS);
  }
}
