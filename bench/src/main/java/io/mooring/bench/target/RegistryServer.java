package io.mooring.bench.target;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.ZipFile;

/**
 * A real, standalone Eureka or Consul server on loopback, otherwise with its default settings. Its
 * name includes its version.
 */
public record RegistryServer(String name, int port, Path directory, Process process)
    implements AutoCloseable {

  private static RegistryServer start(String name, int port, Path directory, List<String> command)
      throws IOException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return new RegistryServer(name, port, directory, process);
  }

  /** Starts the jar of a Spring Boot application that contains a Eureka server. */
  public static RegistryServer startEureka(Path jar) throws IOException {
    String version;
    try (ZipFile zip = new ZipFile(jar.toFile())) {
      version =
          zip.stream()
              .map(entry -> entry.getName().replaceFirst(".*/eureka-core-([0-9.]+)\\.jar", "$1"))
              .filter(found -> found.matches("[0-9.]+"))
              .findAny()
              .orElseThrow(() -> new IOException(jar + " does not contain a Eureka server"));
    }
    int port = freePort();
    return start(
        "Eureka " + version,
        port,
        Files.createTempDirectory("mooring-bench"),
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-jar",
            jar.toString(),
            "--logging.level.root=warn",
            "--server.address=127.0.0.1",
            "--server.port=" + port,
            "--eureka.instance.hostname=localhost",
            "--eureka.client.service-url.defaultZone=http://localhost:" + port + "/eureka/"));
  }

  /** Starts the {@code consul} executable as a single server, which also acts as the agent. */
  public static RegistryServer startConsul(Path program) throws IOException {
    byte[] versionOutput =
        new ProcessBuilder(program.toString(), "version").start().getInputStream().readAllBytes();
    int port = freePort();
    Path directory = Files.createTempDirectory("mooring-bench");
    @SuppressWarnings("InlineFormatString") // too long to read well inline
    String settings =
        "disable_update_check=true\nlimits{http_max_conns_per_client=1000}\n"
            + "ports{http=%s,dns=-1,serf_wan=-1,serf_lan=%s,server=%s}";
    return start(
        new String(versionOutput, UTF_8).lines().findFirst().orElse("Consul"),
        port,
        directory,
        List.of(
            program.toString(),
            "agent",
            "-server",
            "-bootstrap",
            "-bind=127.0.0.1",
            "-log-level=warn",
            "-data-dir=" + directory,
            "-hcl=" + settings.formatted(port, freePort(), freePort())));
  }

  /** Returns a loopback port that is currently free. */
  public static int freePort() throws IOException {
    return LocalServers.freeDnsAddress().getPort();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
    LocalServers.deleteAll(directory);
  }
}
