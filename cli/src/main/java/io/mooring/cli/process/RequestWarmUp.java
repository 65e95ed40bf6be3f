package io.mooring.cli.process;

import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.Mix;
import io.mooring.member.EmbeddedMember;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a trained JVM compile the path of a request before the first client comes. The training
 * tells the JVM which methods will be busy, but it compiles them only once they are called. So a
 * temporary member in the same process takes some requests, and is thrown away.
 *
 * <p>That member has its own directory, ports and metrics, and the log drops the lines of its
 * {@linkplain #THREADS threads}.
 */
final class RequestWarmUp implements EmbeddedMember.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(RequestWarmUp.class);

  private static final String MEMBER = "temporary";

  /** Begins the names of the temporary member's threads. */
  static final String THREADS = "mooring-" + MEMBER + "-";

  private static final int REQUESTS = 2_000;

  /** A slow machine serves its clients rather than finish the requests. */
  private static final int MAX_SECONDS = 3;

  private static final int CLIENTS = 50;
  private static final KeySpace KEYS = KeySpace.of(500, 256, CLIENTS);
  private static final String MIX = "put=8,get=1,lease=1";
  private static final long MEMORY_BYTES = EmbeddedMember.MIN_MEMORY_BYTES;

  /** A plug-in may keep its data outside its directory, so it is not opened twice. */
  private static final Set<String> DISK_ENGINES = Set.of("lmdb", "rocksdb");

  private RequestWarmUp() {}

  /** Runs the warm-up, and blocks. A member serves as well without it, so it never fails. */
  static void run(String engine) {
    try {
      run(
          Map.of(
              "name", MEMBER, "storage-engine", DISK_ENGINES.contains(engine) ? engine : "memory"));
    } catch (IOException | RuntimeException e) {
      LOG.debug("the warm-up has failed", e);
    }
  }

  private static void run(Map<String, String> flags) throws IOException {
    EmbeddedMember member =
        new EmbeddedMember(
            EmbeddedMember.settings(flags),
            EmbeddedMember.resources(MEMORY_BYTES, 1),
            new RequestWarmUp());
    try {
      member.start().join();
      sendRequests(Endpoint.parse(member.config().urls().listenClient().get(0).toString()));
    } finally {
      member.close(false);
    }
  }

  private static void sendRequests(Endpoint member) throws IOException {
    try (Connector connector = new Connector(1, Connector.Credentials.NONE);
        Load load = Load.connect(connector, List.of(member), KEYS, CLIENTS, 1)) {
      load.run(Mix.parse(MIX, KEYS), 0, MAX_SECONDS, (seconds, answered) -> answered >= REQUESTS);
    }
  }

  @Override
  public void failed(EmbeddedMember.Fault fault) {
    // Its requests fail, which ends the warm-up.
  }

  @Override
  public void removed() {
    // It has no cluster that could remove it.
  }
}
