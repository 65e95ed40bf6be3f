package io.mooring.it.capacity;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.testing.Covers;
import io.mooring.config.FlagCatalogue;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each configuration in conf and in the production guide survives a full store, on each engine and
 * in a heap of 96 MiB. Addresses, files and certificates are those of the test. An engine on disk
 * gets a lower quota, since the shipped ones take gigabytes.
 */
@Tag("capacity")
class ShippedSettingsIT {

  private static final Path ROOT = Path.of("../..");
  private static final int HEAP_MIB = 96;
  private static final int VALUE_BYTES = 2_000;
  private static final int MORE_THAN_THE_HEAP = (HEAP_MIB << 20) / VALUE_BYTES;

  /** A line of a file of settings, or a variable in a manifest. */
  private static final Pattern SETTING =
      Pattern.compile("(?m)(?:^([a-z-]+):|MOORING_([A-Z_]+)(?::|,?\\s+value:)) \"?([^\\s\"}]+)");

  private static final Pattern OF_THE_MACHINE =
      Pattern.compile(
          "name|initial-.*|.*-(urls|dir|file|auth|networks)|audit-log|force-new-cluster"
              + "|read-replica");

  /** Returns each distinct configuration with each engine. */
  static Stream<Arguments> configurations() throws IOException {
    List<Path> files = new ArrayList<>(List.of(ROOT.resolve("docs/operate/production.md")));
    try (Stream<Path> all = Files.walk(ROOT.resolve("conf"))) {
      all.filter(file -> file.toString().matches(".*\\.ya?ml")).sorted().forEach(files::add);
    }
    Map<Map<String, String>, Path> distinct = new LinkedHashMap<>();
    for (Path file : files) {
      distinct.putIfAbsent(settingsIn(file), file);
    }
    assertThat(distinct.keySet())
        .filteredOn(settings -> settings.containsKey("quota-backend-bytes"))
        .hasSizeGreaterThanOrEqualTo(3);
    return distinct.entrySet().stream()
        .flatMap(each ->
            TestNode.engines().map(engine -> Arguments.of(each.getValue(), engine, each.getKey())));
  }

  private static Map<String, String> settingsIn(Path file) throws IOException {
    Map<String, String> settings = new TreeMap<>();
    SETTING
        .matcher(Files.readString(file))
        .results()
        .forEach(found -> {
          String name =
              found.group(1) != null
                  ? found.group(1)
                  : found.group(2).toLowerCase(Locale.ROOT).replace('_', '-');
          if (FlagCatalogue.instance().find(name) != null
              && !OF_THE_MACHINE.matcher(name).matches()) {
            settings.put(name, found.group(3));
          }
        });
    return settings;
  }

  @ParameterizedTest(name = "{0} on {1}")
  @MethodSource("configurations")
  @Covers({"M12", "J4"})
  void aFullMemberRefusesWritesRestartsAndRecovers(
      Path file, String engine, Map<String, String> shipped, @TempDir Path temp)
      throws IOException {
    assertThat(shipped)
        .as("adopting %s must convert no store", file)
        .doesNotContainKey("storage-engine");
    Map<String, String> settings = new TreeMap<>(shipped);
    if (!engine.equals("memory")) {
      settings.put("quota-backend-bytes", "16MiB");
    }
    settings.put("name", "default");
    List<String> lines =
        settings.entrySet().stream().map(each -> each.getKey() + ": " + each.getValue()).toList();
    String[] flags = {
      "--config-file=" + Files.write(temp.resolve("mooring.yml"), lines),
      "--auto-compaction-by-space=" + settings.getOrDefault("auto-compaction-by-space", "true")
    };

    int keys;
    try (ServerProcess member = Stores.start(temp.resolve("data"), engine, HEAP_MIB, flags);
        RawClient client = Stores.connect(member)) {
      keys = Stores.fill(client, MORE_THAN_THE_HEAP, VALUE_BYTES);
      assertThat(keys).isStrictlyBetween(5_000, MORE_THAN_THE_HEAP);
      Stores.awaitNoSpace(client);
      member.kill9();
    }

    try (ServerProcess member = Stores.start(temp.resolve("data"), engine, HEAP_MIB, flags);
        RawClient client = Stores.connect(member)) {
      assertThat(Stores.count(client)).isEqualTo(keys);
      assertThat(Stores.fill(client, keys, VALUE_BYTES)).isZero();
      long revision = Stores.deleteBelow(client, keys).value().getHeader().getRevision();
      RawClient.Reply<?> compaction = Stores.compact(client, revision);
      if (!compaction.ok()) { // the member compacts by space, and may have been first
        assertThat(compaction.status().getDescription()).isEqualTo(EtcdError.COMPACTED.text());
      }
      Stores.awaitWrites(client);
    }
  }
}
