package com.example;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.testkit.MooringCluster;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class ExpiryTest {

  @Test
  void aSessionExpires() {
    try (MooringCluster cluster = MooringCluster.start(3);
        Sessions sessions = new Sessions(cluster.clientUrls())) {
      sessions.open("ada"); // a key on a lease of 30 minutes
      assertTrue(sessions.isOpen("ada"));
      cluster.advance(Duration.ofHours(1));
      assertFalse(sessions.isOpen("ada"));
    }
  }
}
