package io.mooring.testing;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.WriteBatch;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.machine.hash.StateHash;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.member.datadir.Engines;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** Gives a stopped member a store that verifies, but has the hash of other writes. */
public final class Divergence {
  private Divergence() {}

  public static void plantIn(Path dataDir) throws IOException {
    Engines engines = Engines.find();
    Settings settings = Settings.resolve(Map.of("data-dir", dataDir.toString()), Map.of());
    Path files = new EngineGenerations(dataDir).live();
    EngineConfig config = EngineConfig.of(files, failure -> {}, new PinRegistry(), 0, 64 << 20);
    try (MvccEngine engine =
        engines.configure(NodeConfig.read(settings, engines.names())).open(config)) {
      EngineState state = engine.state();
      WriteBatch batch = engine.begin();
      StateHash hash = StateHash.restore(batch);
      hash.compact(1);
      hash.store(batch);
      batch.commit(
          state.appliedIndex(), state.appliedTerm(), state.revision(), state.compactRevision());
      engine.sync();
    }
  }
}
