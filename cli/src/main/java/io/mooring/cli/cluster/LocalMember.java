package io.mooring.cli.cluster;

import java.nio.file.Path;

/**
 * A member of a {@link LocalCluster}. Names and ports follow etcd's Procfile: infra1 uses ports
 * 2379 and 12380, infra2 uses 22379 and 22380, and so on.
 *
 * @param number starts at 1
 * @param portOffset added to every port
 * @param engine the storage engine's name
 * @param directory the cluster's directory
 */
record LocalMember(int number, int portOffset, String engine, Path directory) {

  static final String NAME_PREFIX = "infra";

  private static final int CLIENT_PORT = 2_379;
  private static final int PEER_PORT = 2_380;
  private static final int PORT_SPACING = 10_000;

  String name() {
    return NAME_PREFIX + number;
  }

  int clientPort() {
    return (number == 1 ? 0 : number * PORT_SPACING) + CLIENT_PORT + portOffset;
  }

  int peerPort() {
    return number * PORT_SPACING + PEER_PORT + portOffset;
  }

  String clientUrl() {
    return "http://127.0.0.1:" + clientPort();
  }

  String peerUrl() {
    return "http://127.0.0.1:" + peerPort();
  }

  Path dataDirectory() {
    return directory.resolve(name());
  }

  Path logFile() {
    return directory.resolve(name() + ".log");
  }

  Path pidFile() {
    return directory.resolve(name() + ".pid");
  }
}
