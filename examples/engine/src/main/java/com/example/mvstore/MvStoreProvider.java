package com.example.mvstore;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineOption;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.ordered.OrderedEngine;
import io.mooring.api.storage.ordered.OrderedProfile;
import java.util.List;

/** The engine {@code mvstore}: Mooring's versions of keys in H2's MVStore, a B-tree in Java. */
public final class MvStoreProvider implements EngineProvider {

  private static final EngineOption<Boolean> COMPRESS =
      EngineOption.bool("compress", "compress new pages (default: false)");

  @Override
  public String name() {
    return "mvstore";
  }

  @Override
  public int formatVersion() {
    return 1;
  }

  @Override
  public List<EngineOption<?>> supportedOptions() {
    return List.of(COMPRESS);
  }

  @Override
  public MvccEngine open(EngineConfig config) {
    long share = Math.min(config.cacheBytes() / 2, config.heapBytes() / 16);
    boolean compress = config.option(COMPRESS).orElse(false);
    MvStore store = MvStore.open(config.directory(), share, compress);
    return OrderedEngine.open(name(), config, OrderedProfile.lazy(share, share), store);
  }
}
