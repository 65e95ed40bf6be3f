package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.mooring.client.DistributedLock;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

@MooringTest
class LocksTest {

  @Test
  void noDepositIsLost(MooringCluster cluster) {
    String url = cluster.clientUrls().get(0).toString();
    Locks.main(new String[] {url});
    try (MooringClient client = MooringClient.connect(url)) {
      IntStream.range(0, 50).parallel().forEach(i -> Locks.deposit(client, 1));
      assertEquals(60, Locks.deposit(client, 0));
    }
  }

  @Test
  void aFourthExportIsRefused(MooringCluster cluster) {
    try (MooringClient client = MooringClient.connect(cluster.clientUrls().get(0).toString())) {
      DistributedLock exports = client.semaphore("/locks/exports", 3);
      Hold first = client.blocking().acquire(exports);
      client.blocking().acquire(exports);
      client.blocking().acquire(exports);
      assertFalse(Locks.tryExport(client, () -> fail("a fourth export runs")));
      first.close();
      assertTrue(Locks.tryExport(client, () -> {}));
    }
  }
}
