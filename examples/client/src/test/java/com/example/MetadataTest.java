package com.example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

@MooringTest
class MetadataTest {

  @Test
  void theProgramStoresItsSettingAndDrawsANumber(MooringCluster cluster) {
    String url = cluster.clientUrls().get(0).toString();
    Metadata.main(new String[] {url});
    try (MooringClient client = MooringClient.connect(url)) {
      assertEquals("blue", client.blocking().get("/settings/colour").get().value().toString());
      assertEquals(2, Metadata.nextNumber(client.blocking(), "/orders/last"));
    }
  }

  @Test
  void noNumberIsDrawnTwice(MooringCluster cluster) {
    try (MooringClient client = MooringClient.connect(cluster.clientUrls().get(0).toString())) {
      List<Long> drawn =
          LongStream.range(0, 50)
              .parallel()
              .mapToObj(i -> Metadata.nextNumber(client.blocking(), "/numbers"))
              .sorted()
              .toList();
      assertEquals(LongStream.rangeClosed(1, 50).boxed().toList(), drawn);
    }
  }
}
