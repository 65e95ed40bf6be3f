package io.mooring.api.util;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PromotedIdsTest {
  private static final long REPLICA = 0x7265706c_12345678L;
  private static final long OTHER_REPLICA = 0x7265706c_00000001L;

  /** A promoted member could no longer open its Raft log if these changed. */
  @Test
  void theIdsArePinned() {
    assertThat(PromotedIds.clusterId(0xcdf818194e3a8c32L, REPLICA)).isEqualTo(0xcdf818194f345678L);
    assertThat(PromotedIds.memberId(REPLICA)).isEqualTo(0x2985006d5edd37d8L);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, -1, Long.MAX_VALUE, Long.MIN_VALUE, 0xcdf818194e3a8c32L})
  void aClusterReplacesOnlyItsAncestors(long original) {
    long promoted = PromotedIds.clusterId(original, REPLICA);
    long sibling = PromotedIds.clusterId(original, OTHER_REPLICA);

    assertThat(PromotedIds.replaces(promoted, original)).isTrue();
    assertThat(PromotedIds.replaces(PromotedIds.clusterId(promoted, REPLICA), original)).isTrue();
    assertThat(PromotedIds.replaces(original, promoted)).isFalse();
    assertThat(sibling).isNotEqualTo(promoted);
    assertThat(PromotedIds.replaces(promoted, sibling)).isFalse();
    assertThat(PromotedIds.replaces(sibling, promoted)).isFalse();
    assertThat(PromotedIds.replaces(promoted, 0x1c45a069f3a1d796L)).isFalse();
  }
}
