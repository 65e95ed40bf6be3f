package io.mooring.it.client;

import static io.mooring.it.client.Waits.LIMIT;

import io.mooring.client.ClientBuilder;
import io.mooring.client.MooringClient;
import io.mooring.client.internal.Internals;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringCluster;
import java.util.List;

/** Builds clients for the members of the test kit. */
final class Clients {

  private Clients() {}

  static ClientBuilder builder(MooringCluster cluster) {
    return builder(cluster.members().toArray(ClusterMember[]::new));
  }

  /** Begins with the first member, and leaves none for being slow on a loaded machine. */
  static ClientBuilder builder(ClusterMember... members) {
    ClientBuilder builder =
        MooringClient.builder()
            .endpoints(List.of(members).stream().map(it -> it.clientUrl().toString()).toList())
            .timeout(LIMIT)
            .failoverTimeout(LIMIT);
    Internals.settings(builder).shuffleEndpoints = false;
    return builder;
  }
}
