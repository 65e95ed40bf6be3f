package io.mooring.catalogue.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LeaseIdGeneratorTest {

  @Test
  void theIdsOfOneSecondShareAPrefix() {
    LeaseIdGenerator source = new LeaseIdGenerator(new Random(1));

    List<Long> ids =
        LongStream.range(0, 3_000)
            .map(TimeUnit.MILLISECONDS::toNanos)
            .map(source::next)
            .boxed()
            .toList();

    assertThat(ids).doesNotHaveDuplicates().allMatch(id -> id > 0);
    assertThat(ids.stream().map(id -> id >> 40).distinct()).hasSize(3);
  }
}
