package io.mooring.config;

import static io.mooring.config.ConfigTestKit.read;
import static io.mooring.config.ConfigTestKit.settings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.mooring.config.NodeConfig.Compaction;
import io.mooring.config.NodeConfig.CompactionMode;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class PresetTest {

  private static final String REGISTRY = "--preset=registry";

  @Test
  void withoutAPresetNothingIsRemovedByAge() {
    NodeConfig config = read();
    assertThat(config.compaction()).isEqualTo(new Compaction(CompactionMode.OFF, 0, true));
    assertThat(config.catalogue().orphanRetentionNs()).isZero();
    assertThat(config.limits().guardedPrefixes()).isNotEmpty().allMatch(it -> it.instancesOnly());
  }

  @Test
  void theRegistryCompactsGuardsAndRemovesOldControlKeys() {
    NodeConfig config = read(Map.of("MOORING_PRESET", "Registry"));
    assertThat(config.compaction())
        .isEqualTo(new Compaction(CompactionMode.PERIODIC, TimeUnit.HOURS.toNanos(72), true));
    assertThat(config.catalogue().orphanRetentionNs()).isEqualTo(TimeUnit.DAYS.toNanos(7));
    for (String root : List.of("", "/namespaces/test")) {
      for (String service : List.of("/services/pay/", "/mooring/registry/alive/pay/")) {
        ByteString key = ByteString.copyFromUtf8(root + service + "a/ttl");
        assertThat(config.limits().guardedPrefixes())
            .filteredOn(prefix -> !prefix.instancesOnly())
            .map(prefix -> prefix.groupOf(key))
            .contains(ByteString.copyFromUtf8(root + service));
      }
    }
    assertThat(config.warnings()).isEmpty();
    assertThat(settings(Map.of(), REGISTRY).get("auto-compaction-retention").origin())
        .isEqualTo("preset registry");
  }

  @Test
  void everySettingOfTheUserWins() {
    NodeConfig config =
        read(
            Map.of("ETCD_AUTO_COMPACTION_RETENTION", "0"),
            REGISTRY,
            "--lease-expiry-guard-prefixes=",
            "--instance-expiry-guard=false",
            "--orphaned-control-retention=1h");
    assertThat(config.compaction().mode()).isEqualTo(CompactionMode.OFF);
    assertThat(config.limits().guardedPrefixes()).isEmpty();
    assertThat(config.catalogue().orphanRetentionNs()).isEqualTo(TimeUnit.HOURS.toNanos(1));
  }

  @Test
  void itsHoursAreNeverReadAsRevisions() {
    NodeConfig config = read(REGISTRY, "--auto-compaction-mode=revision");
    assertThat(config.compaction().mode()).isEqualTo(CompactionMode.OFF);
  }

  @Test
  void anUnknownPresetIsRefused() {
    assertThatThrownBy(() -> read("--preset=registri"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("must be one of registry");
  }
}
