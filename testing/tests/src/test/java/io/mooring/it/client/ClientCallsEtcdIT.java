package io.mooring.it.client;

import io.mooring.it.ServerProcess;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** The calls of {@link ClientCallsIT} against real etcd. */
@Tag("gate")
class ClientCallsEtcdIT extends ClientCallsIT {

  private ServerProcess etcd;

  @Override
  String startServer(Path directory) {
    etcd = ServerProcess.etcd(directory.resolve("etcd"));
    return ServerProcess.url(etcd.clientPort());
  }

  @Override
  void stopServer() {
    etcd.close();
  }
}
