package com.example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringExtension;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class SecureTest {

  @RegisterExtension
  static final MooringExtension MOORING =
      MooringExtension.of(
          MooringCluster.builder()
              .engine("lmdb")
              .tls()
              .user("app", "secret", "/sessions/")
              .flag("max-txn-ops", "1000"));

  @Test
  void theApplicationLogsIn(MooringCluster cluster) throws Exception {
    ClientBuilder client =
        Client.builder()
            .endpoints(cluster.clientUrls())
            .sslContext(tls -> tls.trustManager(cluster.certificates().caFile().toFile()))
            .authority("localhost")
            .user(ByteSequence.from("app", UTF_8))
            .password(ByteSequence.from("secret", UTF_8));
    try (Sessions sessions = new Sessions(client)) {
      sessions.open("ada");
      assertTrue(sessions.isOpen("ada"));
    }
  }
}
