package io.mooring.cli.cluster;

import io.mooring.base.StartupException;
import io.mooring.cli.process.ProgramInfo;
import io.mooring.config.CommandLineParser;
import io.mooring.config.CommandLineParser.Parsed;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.listeners.ListenAddresses;
import io.netty.util.NetUtil;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The configuration of each member of a {@link LocalCluster}, read before any member starts.
 *
 * @param all ordered by member number
 */
record MemberConfigs(List<NodeConfig> all) {

  /**
   * Reads the configurations in the same way as the members will.
   *
   * @throws ConfigException if a flag or environment variable is invalid
   */
  static MemberConfigs of(LocalCluster cluster, Map<String, String> environment) {
    return of(cluster, 0, environment);
  }

  /** Like the other overload, but also includes read replicas after the members. */
  static MemberConfigs of(LocalCluster cluster, int readReplicas, Map<String, String> environment) {
    List<LocalMember> servers = new ArrayList<>(cluster.members());
    servers.addAll(cluster.readReplicas(readReplicas));
    Set<String> engines = ProgramInfo.engineNames();
    List<NodeConfig> all = new ArrayList<>();
    for (LocalMember member : servers) {
      Parsed parsed = CommandLineParser.parse(cluster.arguments(member).toArray(String[]::new));
      all.add(NodeConfig.read(Settings.resolve(parsed.flags(), environment), engines));
    }
    return new MemberConfigs(all);
  }

  /**
   * Checks that a member's ports are free, so that another server is not mistaken for the member.
   *
   * @throws StartupException with the address that is in use
   */
  void checkPorts(LocalMember member) {
    NodeConfig config = all.get(member.number() - 1);
    try {
      ListenAddresses.checkFree(config);
    } catch (StartupException e) {
      String advice =
          String.valueOf(e.getMessage()).matches("listen-(client|peer)-urls.*")
              ? "; stop the process that is using the port, or create the cluster with"
                  + " --port-offset"
              : "";
      throw new StartupException(member.name() + ": " + e.getMessage() + advice);
    }
  }

  /** Returns the members' data and Raft log directories. */
  Stream<Path> directories() {
    return all.stream()
        .flatMap(
            it -> Stream.concat(Stream.of(it.dataDir()), Stream.ofNullable(it.disk().walDir())));
  }

  /** Returns the members' DNS addresses, or empty if they don't serve DNS. */
  Optional<String> dnsAddresses() {
    return all.stream()
        .flatMap(member -> Stream.ofNullable(member.dns().listen()))
        .filter(address -> address.getPort() != 0)
        .map(NetUtil::toSocketAddressString)
        .reduce((first, next) -> first + ", " + next);
  }
}
