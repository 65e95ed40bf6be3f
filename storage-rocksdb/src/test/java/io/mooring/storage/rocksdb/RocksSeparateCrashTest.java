package io.mooring.storage.rocksdb;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.tck.EngineCrashTck;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Kills real processes that write separate values, and prune their history. */
@Tag("gate")
class RocksSeparateCrashTest extends EngineCrashTck {

  @Override
  protected String engineName() {
    return new Provider().name();
  }

  /** The killed process finds its engine by name, and sets no options. */
  public static final class Provider implements EngineProvider {
    @Override
    public String name() {
      return "separate";
    }

    @Override
    public int formatVersion() {
      return 1;
    }

    @Override
    public MvccEngine open(EngineConfig config) {
      return new RocksEngineProvider().open(config.withOptions(Map.of("value-layout", "separate")));
    }
  }
}
