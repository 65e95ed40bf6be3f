package io.mooring.testing;

import io.mooring.MemberBuilder;
import io.mooring.MooringMember;
import io.mooring.api.storage.EngineProvider;
import io.mooring.base.Resources;
import java.net.URI;
import java.nio.file.Path;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A whole member in the process of the test, on free ports and with any engine. {@code
 * ServerProcess} is a member in a process of its own, for tests that kill it.
 */
public final class TestNode implements AutoCloseable {

  private final MooringMember member;

  private TestNode(MooringMember member) {
    this.member = member;
  }

  /** Returns the names of all engines, for parameterized tests. */
  public static Stream<String> engines() {
    return engineNames().stream();
  }

  private static Set<String> engineNames() {
    Set<String> names = new TreeSet<>();
    ServiceLoader.load(EngineProvider.class).forEach(provider -> names.add(provider.name()));
    return names;
  }

  /**
   * Starts a member. The flags are the same as on the command line.
   *
   * @param engine null to name none
   */
  public static TestNode start(Path dataDir, @Nullable String engine, String... flags) {

    MemberBuilder builder =
        MooringMember.builder()
            .dataDir(dataDir)
            .clientUrls("http://127.0.0.1:0")
            .peerUrls("http://127.0.0.1:0")
            // The ids that etcd has by default follow from it.
            .set("initial-advertise-peer-urls", "http://localhost:2380")
            .set("unsafe-no-fsync", "true") // no test of this kind loses power
            .memoryBudget(Resources.PROCESS.heapBytes())
            .eventLoops(Resources.PROCESS.processors());
    if (engine != null) {
      builder.engine(engine);
    }
    return new TestNode(builder.flags(flags).start());
  }

  /** The bound port of the first client URL. */
  public int clientPort() {
    return clientPort(0);
  }

  /** Returns the port of a client URL; those for HTTP alone come last. */
  public int clientPort(int index) {
    String urls =
        member.setting("listen-client-urls") + "," + member.setting("listen-client-http-urls");
    return Stream.of(urls.split(","))
        .map(url -> URI.create(url).getPort())
        .distinct()
        .toList()
        .get(index);
  }

  /** Stops the member, and fails if it had a fatal error at any time. */
  @Override
  public void close() {
    member.close();
  }
}
