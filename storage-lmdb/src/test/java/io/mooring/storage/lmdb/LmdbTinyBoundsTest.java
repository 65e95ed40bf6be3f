package io.mooring.storage.lmdb;

import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.tck.MvccEngineTck;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/**
 * The conformance kit with limits so small that merging, waiting and slicing happen all the time.
 */
@Tag("gate")
class LmdbTinyBoundsTest extends MvccEngineTck {

  private final LmdbHarness harness = new LmdbHarness(LmdbHarness::tiny);

  @Override
  protected EngineProvider provider() {
    return harness;
  }

  @Override
  protected Path crash(MvccEngine engine, Path engineDirectory, Path target) {
    return harness.crash(engine, target);
  }
}
