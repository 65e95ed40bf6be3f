package com.example.mvstore;

import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.tck.MvccEngineTck;

class ConformanceTest extends MvccEngineTck {
  @Override
  protected EngineProvider provider() {
    return new MvStoreProvider();
  }
}
