package io.mooring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Provider;
import java.security.Security;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TimeZone;
import java.util.concurrent.TimeUnit;
import java.util.logging.LogManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/**
 * A member in a JVM of its own, without the flags of the server, which sees all that the member
 * does to it.
 */
@Tag("gate")
class GuestTest {

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"memory", "lmdb", "rocksdb"})
  void aMemberLeavesItsProcessAsItFoundIt(String engine) throws Exception {
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    Path output = directory.resolve("output");
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "--add-opens=java.base/java.lang=ALL-UNNAMED", // to see the shutdown hooks
            "-Djava.io.tmpdir=" + temporary,
            "-cp",
            System.getProperty("java.class.path"),
            Program.class.getName(),
            engine);
    command
        .environment()
        .putAll(Map.of("MOORING_NAME", "environment", "ETCD_MAX_TXN_OPS", "invalid"));
    Process process = command.redirectErrorStream(true).redirectOutput(output.toFile()).start();
    try {
      assertThat(process.waitFor(3, TimeUnit.MINUTES)).as("no thread keeps the JVM alive").isTrue();
      assertThat(process.exitValue()).as(Files.readString(output)).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  static final class Program {

    private Program() {}

    public static void main(String[] args) throws Exception {
      // The JDK sets a property when it first needs the time zone, and the back end is ours.
      LoggerFactory.getLogger(Program.class).debug("in {}", TimeZone.getDefault());
      LogManager.getLogManager().reset(); // has a shutdown hook; Vert.x and protobuf load it
      Map<Object, Object> properties = Map.copyOf(System.getProperties());
      List<Provider> providers = List.of(Security.getProviders());
      String addressTtl = Security.getProperty("networkaddress.cache.ttl");
      Set<?> hooks = shutdownHooks();
      Set<Thread> threads = Thread.getAllStackTraces().keySet();

      try (MooringMember member =
          MooringMember.builder()
              .engine(args[0])
              .set("auto-tls", "true")
              .set("peer-auto-tls", "true")
              .start()) {
        assertThat(member.name()).isEqualTo("default");
        assertThat(member.clientUrls().get(0)).hasScheme("https");
      }

      Map<Object, Object> changed = new HashMap<>(System.getProperties());
      changed.entrySet().removeAll(properties.entrySet());
      assertThat(changed).isEmpty();
      assertThat(shutdownHooks()).isEqualTo(hooks);
      assertThat(Security.getProviders()).containsExactlyElementsOf(providers);
      assertThat(Security.getProperty("networkaddress.cache.ttl")).isEqualTo(addressTtl);
      assertThat(Path.of(System.getProperty("java.io.tmpdir"))).isEmptyDirectory();
      // Netty's one global thread ends after a second without work.
      await()
          .pollInSameThread()
          .atMost(Duration.ofSeconds(30))
          .untilAsserted(() ->
              assertThat(Thread.getAllStackTraces().keySet())
                  .filteredOn(thread -> !thread.getName().matches(ofLibrary(args[0])))
                  .isSubsetOf(threads));
    }

    /** The daemon threads that loading an engine's native library starts, once in a JVM. */
    private static String ofLibrary(String engine) {
      return switch (engine) {
        case "lmdb" -> "jnr.ffi.*Finalizer|Cleaner-0";
        case "rocksdb" -> "process reaper"; // its loader runs ldd
        default -> "";
      };
    }

    private static Set<?> shutdownHooks() throws ReflectiveOperationException {
      Field hooks = Class.forName("java.lang.ApplicationShutdownHooks").getDeclaredField("hooks");
      hooks.setAccessible(true);
      return Set.copyOf(((Map<?, ?>) hooks.get(null)).keySet());
    }
  }
}
