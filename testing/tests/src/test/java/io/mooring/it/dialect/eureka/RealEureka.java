package io.mooring.it.dialect.eureka;

import static org.awaitility.Awaitility.await;

import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** The server of {@code examples/moving}, without peers and without caches. */
record RealEureka(Process process, URI url) implements AutoCloseable {

  /** Starts it, or skips the test if it is not installed. */
  static RealEureka start(Path log) throws IOException {
    Path program = Tools.needFromInstallScript("eureka-server");
    int port = Tools.freePort();
    URI url = URI.create("http://127.0.0.1:" + port + "/eureka/");
    Process process =
        new ProcessBuilder(
                program.toString(),
                "--server.address=127.0.0.1",
                "--server.port=" + port,
                "--eureka.instance.hostname=127.0.0.1",
                "--eureka.client.service-url.defaultZone=" + url,
                "--eureka.server.use-read-only-response-cache=false",
                "--eureka.server.response-cache-auto-expiration-in-seconds=0",
                "--logging.level.com.netflix=off")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    RealEureka eureka = new RealEureka(process, url);
    try {
      await()
          .atMost(Duration.ofMinutes(4))
          .pollInterval(Duration.ofMillis(300))
          .failFast(() -> !process.isAlive())
          .ignoreExceptions()
          .until(() -> new JsonClient(url).get("apps").statusCode() == 200);
    } catch (RuntimeException notStarted) {
      eureka.close();
      throw new IllegalStateException(
          "Eureka has not started: " + Files.readString(log), notStarted);
    }
    return eureka;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
