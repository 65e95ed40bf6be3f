package io.mooring.it.client;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** Locks, semaphores and elections on real etcd. */
@Tag("gate")
class LockOnEtcdIT extends LockCases {

  @Override
  Target start(Path directory) {
    return Target.etcd(directory, 1);
  }
}
