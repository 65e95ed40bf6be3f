package io.mooring.cli.cluster;

import java.nio.file.Path;

/**
 * A member of a cluster on this machine. Names and ports are those of etcd's Procfile: infra1 has
 * the ports 2379 and 12380, infra2 has 22379 and 22380, and so on.
 *
 * @param number from 1
 * @param portOffset added to every port
 * @param engine name of the storage engine
 * @param directory directory of the cluster
 */
record LocalMember(int number, int portOffset, String engine, Path directory) {

  static final String NAME_PREFIX = "infra";

  private static final int CLIENT_PORT = 2_379;
  private static final int PEER_PORT = 2_380;
  private static final int PORTS_APART = 10_000;

  String name() {
    return NAME_PREFIX + number;
  }

  int clientPort() {
    return (number == 1 ? 0 : number * PORTS_APART) + CLIENT_PORT + portOffset;
  }

  int peerPort() {
    return number * PORTS_APART + PEER_PORT + portOffset;
  }

  /** The URL for clients. */
  String clientUrl() {
    return "http://127.0.0.1:" + clientPort();
  }

  /** The URL for the other members. */
  String peerUrl() {
    return "http://127.0.0.1:" + peerPort();
  }

  Path dataDirectory() {
    return directory.resolve(name());
  }

  Path logFile() {
    return directory.resolve(name() + ".log");
  }

  Path processFile() {
    return directory.resolve(name() + ".pid");
  }
}
