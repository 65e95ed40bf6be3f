package io.mooring.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EngineOptionsTest {

  private static final EngineOption<Long> CACHE = EngineOption.bytes("cache", "", 1, 1 << 20);
  private static final EngineOption<String> HOSTS = EngineOption.of("hosts", "", text -> text);

  private static final Map<String, EngineProvider> ENGINES =
      Map.of(
          "lmdb", new Declared("lmdb", List.of(CACHE, HOSTS)),
          "other", new Declared("other", List.of(EngineOption.bool("fast", ""))),
          "bare", new Declared("bare", List.of()));

  @TempDir Path directory;

  @Test
  void theFlagMayBeRepeatedAndTheLastValueOfAnOptionWins() {
    assertThat(ofFlags("cache=1", "hosts=a,b", "CACHE = 2KiB"))
        .isEqualTo(Map.of("cache", "2KiB", "hosts", "a,b"));
  }

  @Test
  void aVariableSeparatesEntriesByCommas() {
    assertThat(values(Map.of("MOORING_ENGINE_OPTION", "hosts=a,b, cache=1,,")))
        .isEqualTo(Map.of("cache", "1", "hosts", "a,b"));
  }

  @Test
  void aFileHasAListOrAMapping() throws IOException {
    for (String yaml : List.of("[cache=1, 'hosts=a,b']", "\n  cache: 1\n  lmdb.hosts: [a, b]")) {
      Path file = Files.writeString(directory.resolve("m.yml"), "engine-option: " + yaml);
      assertThat(values(Map.of(), "--config-file=" + file))
          .isEqualTo(Map.of("cache", "1", "hosts", "a,b"));
    }
  }

  @Test
  void anOptionOfAnotherEngineIsCheckedAndLeftOut() {
    assertThat(ofFlags("other.fast=true", "lmdb.cache=1")).isEqualTo(Map.of("cache", "1"));
    assertRefused("other.fast=very", "must be one of true, false");
    assertRefused("bare.cache=1", "bare has no options");
    assertRefused("lmbd.cache=1", "the engine before the dot must be one of bare, lmdb, other");
  }

  @Test
  void anErrorNamesTheEntryAndTheRule() {
    assertRefused("cahce=1", "lmdb supports only the options cache, hosts; did you mean cache?");
    assertRefused("cache=1GiB", "must be from 1 to 1MiB");
    assertRefused("cache", "must be NAME=VALUE or ENGINE.NAME=VALUE");
  }

  @Test
  void anEntryWithoutAValueIsNoPartOfTheOneBefore() {
    assertThatThrownBy(() -> ofFlags("hosts=a", "cache")).hasMessageContaining("NAME=VALUE");
  }

  private static void assertRefused(String entry, String rule) {
    assertThatThrownBy(() -> ofFlags(entry))
        .isInstanceOf(ConfigException.class)
        .hasMessage(
            "engine-option: \"%s\": %s (flag --engine-option)",
            entry.endsWith("GiB") ? entry : entry.replaceFirst("=.*", "=..."), rule);
  }

  private static Map<String, String> ofFlags(String... entries) {
    return values(
        Map.of(),
        List.of(entries).stream().map(entry -> "--engine-option=" + entry).toArray(String[]::new));
  }

  private static Map<String, String> values(Map<String, String> environment, String... flags) {
    Settings settings = Settings.resolve(CommandLineParser.parse(flags).flags(), environment);
    return NodeConfig.read(settings, ENGINES.keySet())
        .disk()
        .engineOptions()
        .valuesFor(ENGINES.get("lmdb"), ENGINES);
  }

  private record Declared(String name, List<EngineOption<?>> supportedOptions)
      implements EngineProvider {

    @Override
    public int formatVersion() {
      return 1;
    }

    @Override
    public MvccEngine open(EngineConfig config) {
      throw new AssertionError("options are checked without opening an engine");
    }
  }
}
