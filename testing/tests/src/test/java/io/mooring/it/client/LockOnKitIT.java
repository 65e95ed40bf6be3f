package io.mooring.it.client;

import java.nio.file.Path;

/** Locks, semaphores and elections on the test kit. */
class LockOnKitIT extends LockCases {

  @Override
  Target start(Path directory) {
    return Target.testKit(1);
  }
}
