package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.tck.MvccEngineTck;
import java.nio.file.Path;

/** The conformance kit over a store in memory that separates all values from its third key on. */
class OrderedSeparateTest extends MvccEngineTck {

  private final HeapHarness harness =
      new HeapHarness(HeapHarness.tiny(), ValueLayout.separateFrom(3, 0), false);

  @Override
  protected EngineProvider provider() {
    return harness;
  }

  @Override
  protected Path crash(MvccEngine engine, Path engineDirectory, Path target) {
    return harness.crash(engine, engineDirectory, target);
  }
}
