package io.mooring.it.client;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Locks, semaphores and elections on the test kit. */
@Tag("gate")
class LockOnKitIT extends LockCases {

  @Override
  Target start(Path directory) {
    return Target.testKit(1);
  }
}
