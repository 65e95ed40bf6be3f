package io.mooring.registry.dns;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Users have these labels in their configurations, so they must never change. */
class DnsLabelsTest {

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
    assertThat(DnsLabels.of(name)).isEqualTo(label);
  }

  @Test
  void theChecksumIsTheCrc32OfTheName() {
    assertThat(DnsLabels.withChecksum("123456789")).isEqualTo("123456789-cbf43926");
    assertThat(DnsLabels.withChecksum("user.rpc")).isEqualTo("user-rpc-6b258a4a");
  }

  @Test
  void aLongNameLeavesRoomForAnUnderscore() {
    assertThat(DnsLabels.of("a".repeat(62))).isEqualTo("a".repeat(62));
    assertThat(DnsLabels.of("a".repeat(63))).matches("a{53}-[0-9a-f]{8}");
    assertThat(DnsLabels.of("a".repeat(63))).isNotEqualTo(DnsLabels.of("a".repeat(64)));
  }
}
