package io.mooring.lease;

import static org.assertj.core.api.Assertions.assertThat;

import it.unimi.dsi.fastutil.longs.LongArrayList;
import org.junit.jupiter.api.Test;

class NextExpiriesTest {

  @Test
  void keepsTheSoonestOfAllSlices() {
    NextExpiries next = new NextExpiries(new long[0], 3);
    LongArrayList slice = LongArrayList.of(1, 500, 2, 40, 3, 900, 4, 70);
    next.drain(slice);
    assertThat(slice.size()).isZero();
    next.drain(LongArrayList.of(5, -10, -6, 70, 7, 71));
    assertThat(next.pairs()).containsExactly(5, -10, 2, 40, -6, 70);
  }

  @Test
  void choosesOnlyAmongTheNamedLeases() {
    NextExpiries next = new NextExpiries(new long[] {-6, 1, 8}, 5);
    next.drain(LongArrayList.of(1, 500, 2, 40, -6, 700));
    assertThat(next.pairs()).containsExactly(1, 500, -6, 700);
  }
}
