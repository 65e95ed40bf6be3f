package io.mooring.sim.cluster;

import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;

/** The flags that all simulated servers use at every startup. Servers are numbered from 1. */
record SharedFlags(State state, int founderCount) {

  /** The values of {@code initial-cluster-state}. */
  enum State {
    NEW,
    AUTO,
    JOIN
  }

  static String nameOf(int number) {
    return "m" + number;
  }

  /** Returns {@code initial-cluster}: the peer URLs of the initial members, by name. */
  SortedMap<String, List<String>> founders() {
    SortedMap<String, List<String>> founders = new TreeMap<>();
    for (int number = 1; number <= founderCount; number++) {
      founders.put(nameOf(number), List.of(World.peerUrl(number)));
    }
    return founders;
  }

  /**
   * Returns the initial members for state {@code new}, in which each member's ID is its server
   * number.
   */
  List<io.mooring.api.etcdserverpb.Member> fixedFounders() {
    return IntStream.rangeClosed(1, founderCount)
        .mapToObj(id ->
            io.mooring.api.etcdserverpb.Member.newBuilder()
                .setID(id)
                .addPeerURLs(World.peerUrl(id))
                .build())
        .toList();
  }
}
