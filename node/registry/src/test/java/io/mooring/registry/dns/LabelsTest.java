package io.mooring.registry.dns;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Users have these labels in their configurations, so they must never change. */
class LabelsTest {

  @ParameterizedTest
  @CsvSource({
    "pay, pay",
    "Pay, pay",
    "user.rpc, user-rpc",
    "org.apache.demo.DemoService, org-apache-demo-demoservice",
    "_a__b_, a--b",
    "-a, a",
    "订单, c2c15bb3",
  })
  void mapsANameToALabel(String name, String label) {
    assertThat(Labels.of(name)).isEqualTo(label);
    assertThat(Labels.isOwnLabel(name)).isEqualTo(name.equals(label));
  }

  @Test
  void theChecksumIsTheCrc32OfTheName() {
    assertThat(Labels.withChecksum("123456789")).isEqualTo("123456789-cbf43926");
    assertThat(Labels.withChecksum("user.rpc")).isEqualTo("user-rpc-6b258a4a");
  }

  @Test
  void aLongNameLeavesRoomForAnUnderscore() {
    assertThat(Labels.isOwnLabel("a".repeat(62))).isTrue();
    assertThat(Labels.isOwnLabel("a".repeat(63))).isFalse();
    assertThat(Labels.of("a".repeat(63))).matches("a{53}-[0-9a-f]{8}");
    assertThat(Labels.of("a".repeat(63))).isNotEqualTo(Labels.of("a".repeat(64)));
  }
}
