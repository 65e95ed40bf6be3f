package io.mooring.it.cluster;

import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.machine.Machine;
import io.mooring.machine.hash.StateHash;
import io.mooring.sim.KeySpace;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.ServiceLoader;
import org.awaitility.Awaitility;

/**
 * The state that the engine of a stopped member contains.
 *
 * @param revision the newest revision
 * @param hash the state hash, which covers both the applied changes and the stored data
 */
public record KeptState(long revision, String hash) {

  private static final long CALL_TIMEOUT_MS = 2_000;
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final RangeRequest ANY =
      RangeRequest.newBuilder().setKey(KeySpace.bytes("any")).build();

  /**
   * Stops all members of a cluster without clients, and returns the state that each has stored. The
   * states must be equal.
   */
  public static List<KeptState> ofAll(ServerCluster cluster) {
    for (int port : cluster.clientPorts()) {
      awaitRest(port);
    }
    List<KeptState> kept = new ArrayList<>();
    for (int member = 0; member < cluster.clientPorts().size(); member++) {
      cluster.sigterm(member);
      kept.add(of(cluster.dataDir(member)));
    }
    return kept;
  }

  /**
   * Waits until a member has applied all committed entries and no lease is left whose expiry could
   * change the state.
   */
  private static void awaitRest(int port) {
    try (RawClient client = new RawClient(port, CALL_TIMEOUT_MS)) {
      Awaitility.await("rest")
          .atMost(LIMIT)
          .until(() ->
              client.call("etcdserverpb.KV/Range", ANY, RangeResponse.getDefaultInstance()).ok()
                  && hasNoLeases(client));
    }
  }

  private static boolean hasNoLeases(RawClient client) {
    Reply<LeaseLeasesResponse> reply =
        client.call(
            "etcdserverpb.Lease/LeaseLeases",
            LeaseLeasesRequest.getDefaultInstance(),
            LeaseLeasesResponse.getDefaultInstance());
    return reply.ok() && reply.value().getLeasesCount() == 0;
  }

  /**
   * Opens the current engine in a member's directory and reads all its data. The hash that was
   * updated with each change must equal the hash of the data.
   */
  static KeptState of(Path dataDir) {
    try {
      String engine =
          Files.readAllLines(dataDir.resolve("FORMAT")).stream()
              .filter(line -> line.startsWith("engine="))
              .map(line -> line.substring("engine=".length()))
              .findFirst()
              .orElseThrow();
      Path member = dataDir.resolve("member");
      Path live = member.resolve(Files.readString(member.resolve("CURRENT")).strip());
      EngineConfig config = EngineConfig.of(live, KeptState::failed, new PinRegistry());
      try (MvccEngine opened = provider(engine).open(config)) {
        return of(opened);
      }
    } catch (IOException e) {
      throw new IllegalStateException(e);
    }
  }

  private static KeptState of(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot()) {
      StateHash hash = StateHash.restore(snapshot);
      StateHash.Sums content = StateHash.computeSums(snapshot);
      if (!content.equals(hash.sums())) {
        throw new AssertionError("P25 engine holds " + content + ", hashed " + hash.sums());
      }
    }
    Machine machine = Machine.restore(engine);
    return new KeptState(
        machine.revision(), String.format(Locale.ROOT, "%016x", machine.stateHash()));
  }

  private static EngineProvider provider(String name) {
    return ServiceLoader.load(EngineProvider.class).stream()
        .map(ServiceLoader.Provider::get)
        .filter(one -> one.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  private static void failed(EngineException cause) {
    throw new AssertionError(cause);
  }
}
