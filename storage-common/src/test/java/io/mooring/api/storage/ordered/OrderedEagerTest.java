package io.mooring.api.storage.ordered;

import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.tck.MvccEngineTck;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/**
 * The conformance kit over a store in memory. Rows are merged with their commit, and commits become
 * durable later.
 */
@Tag("gate")
class OrderedEagerTest extends MvccEngineTck {

  private final HeapHarness harness = new HeapHarness(HeapHarness.eager(), true);

  @Override
  protected EngineProvider provider() {
    return harness;
  }

  @Override
  protected Path crash(MvccEngine engine, Path engineDirectory, Path target) {
    return harness.crash(engine, engineDirectory, target);
  }
}
