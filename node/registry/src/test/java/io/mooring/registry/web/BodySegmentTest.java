package io.mooring.registry.web;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Test;

class BodySegmentTest {

  @Test
  void joinedSegmentsAreOneGzipStream() throws IOException {
    Random random = new Random(1);
    for (int round = 0; round < 100; round++) {
      List<String> texts = new ArrayList<>();
      for (int count = random.nextInt(6); count > 0; count--) {
        int[] points = random.ints(random.nextInt(1 << random.nextInt(16)), 32, 300).toArray();
        texts.add(new String(points, 0, points.length));
      }
      ByteArrayOutputStream body = new ByteArrayOutputStream();
      BodySegment.joinCompressed(texts.stream().map(BodySegment::compressed).toList())
          .forEach(body::writeBytes);

      try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(body.toByteArray()))) {
        assertThat(new String(in.readAllBytes(), UTF_8)).isEqualTo(String.join("", texts));
      }
    }
  }
}
