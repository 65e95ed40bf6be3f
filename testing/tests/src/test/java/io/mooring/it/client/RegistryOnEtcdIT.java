package io.mooring.it.client;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** The registry on real etcd. */
@Tag("gate")
class RegistryOnEtcdIT extends RegistryCases {

  @Override
  Target start(Path directory) {
    return Target.etcd(directory, 1);
  }
}
