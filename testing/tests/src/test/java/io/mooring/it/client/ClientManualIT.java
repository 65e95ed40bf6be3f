package io.mooring.it.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.MooringMember;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Codec;
import io.mooring.client.Compare;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.PrefixCache;
import io.mooring.client.Put;
import io.mooring.client.Session;
import io.mooring.client.Tls;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import io.mooring.client.Watch;
import io.mooring.client.Watcher;
import io.mooring.testkit.MooringExtension;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The snippets of docs/guides/client.md, and the first one of docs/guides/embedding.md. */
@Execution(ExecutionMode.SAME_THREAD)
@Tag("gate")
class ClientManualIT {

  @RegisterExtension static final MooringExtension MOORING = new MooringExtension();

  private final String endpoints = MOORING.cluster().clientUrls().get(0).toString();
  private final List<Object> shown = new CopyOnWriteArrayList<>();

  private void show(Object value) {
    shown.add(value);
  }

  @Test
  void aFirstPutToAnEmbeddedMember(@TempDir Path dataDir) {
    try (MooringMember member = MooringMember.builder().dataDir(dataDir).start();
        MooringClient client = MooringClient.builder().urls(member.clientUrls()).build()) {
      client.blocking().put("greeting", "hello");
      show(client.blocking().get("greeting", Codec.STRING)); // Optional[hello]
    }
    assertThat(shown).containsExactly(Optional.of("hello"));
  }

  @Test
  void metadata() {
    try (MooringClient client = MooringClient.connect(endpoints)) {
      BlockingClient store = client.blocking();
      store.put("/config/pool-size", "16");
      KeyValue size = store.get("/config/pool-size").orElseThrow();
      store.executeOnce(Txn.when(Compare.unchanged(size)).then(Put.of("/config/pool-size", "32")));

      PrefixCache<Long> config = store.cache("/config/", Codec.LONG);
      show(config.snapshot()); // {/config/pool-size=32}, and it follows every change
    }
    assertThat(shown).containsExactly(Map.of("/config/pool-size", 32L));
  }

  @Test
  void transactionWatchAndSession() {
    try (MooringClient client = MooringClient.connect(endpoints)) {
      BlockingClient store = client.blocking();
      Watcher watcher = store.watch(Watch.prefix("/jobs/"), update -> show(update.events()));

      Session session = store.openSession(Duration.ofSeconds(15));
      session.addListener(state -> show(state));
      store.execute(Put.of("/jobs/7/owner", "worker-1").withLease(session.leaseId()));

      Get owner = Get.key("/jobs/7/owner");
      Put claim = Put.of("/jobs/7/owner", "worker-2");
      TxnResult result =
          store.execute(Txn.when(Compare.absent("/jobs/7/owner")).then(claim).otherwise(owner));
      if (!result.succeeded()) {
        show(result.result(owner).first().orElseThrow().value());
      }

      Waits.until(() -> shown.size() >= 3);
      assertThat(shown).contains(Bytes.of("worker-1"), Session.State.ACTIVE);
      watcher.close();
    }
  }

  /** Only compiled; {@link ClientSecurityIT} runs its parts. */
  static MooringClient secure(Path ca, Path cert, Path key, String password) {
    MooringClient client =
        MooringClient.builder()
            .endpoints("https://m1:2379", "https://m2:2379", "https://m3:2379")
            .tls(Tls.trusting(ca).withCertificate(cert, key))
            .user("shop", password)
            .build();
    return client;
  }
}
