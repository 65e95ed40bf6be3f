package io.mooring.testing;

import io.mooring.api.storage.EngineProvider;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.Node;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A whole member in the process of the test, on free ports and with any engine. {@code
 * ServerProcess} is a member in a process of its own, for tests that kill it.
 */
public final class TestNode implements AutoCloseable {

  private final Node node;
  private final AtomicReference<Throwable> fault;

  private TestNode(Node node, AtomicReference<Throwable> fault) {
    this.node = node;
    this.fault = fault;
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
    List<String> args =
        new ArrayList<>(
            List.of(
                "--data-dir",
                dataDir.toString(),
                "--listen-client-urls",
                "http://127.0.0.1:0",
                "--advertise-client-urls",
                "http://127.0.0.1:0",
                "--listen-peer-urls",
                "http://127.0.0.1:0"));
    if (engine != null) {
      args.add("--storage-engine=" + engine);
    }
    args.addAll(List.of(flags));
    AtomicReference<Throwable> fault = new AtomicReference<>();
    Settings settings =
        Settings.resolve(CommandLineParser.parse(args.toArray(String[]::new)).flags(), Map.of());
    Node node =
        Node.start(
            NodeConfig.read(settings, engineNames()),
            (where, cause) ->
                fault.compareAndSet(null, new AssertionError("fatal in " + where, cause)));
    return new TestNode(node, fault);
  }

  /** The bound port of the first client URL. */
  public int clientPort() {
    return clientPort(0);
  }

  /** Returns the port of a client URL; those for HTTP alone come last. */
  public int clientPort(int index) {
    return node.clientPorts().get(index);
  }

  /** Stops the member, and fails if it had a fatal error at any time. */
  @Override
  public void close() {
    node.close();
    Throwable met = fault.get();
    if (met != null) {
      throw new AssertionError("the member met a fatal fault", met);
    }
  }
}
