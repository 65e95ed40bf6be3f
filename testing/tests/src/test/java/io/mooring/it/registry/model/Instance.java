package io.mooring.it.registry.model;

import java.util.List;
import java.util.Locale;

/**
 * An instance of the fleet. Every door shows its port, which therefore identifies it. Nothing
 * connects to that port.
 *
 * @param weight the one that it registers
 */
record Instance(Kind kind, String service, int port, int weight) {

  static final List<String> SERVICES = List.of("pay", "shop");
  static final String HOST = "127.0.0.1";
  static final int DEFAULT_WEIGHT = 100;

  /** How an instance registers, and how it shows that it runs. */
  enum Kind {
    JAVA(Door.JAVA),
    API_TTL(Door.JSON_API),
    API_PROBED(Door.JSON_API),
    EUREKA(Door.EUREKA),
    CONSUL_TTL(Door.CONSUL),
    CONSUL_PROBED(Door.CONSUL);

    final Door door;

    Kind(Door door) {
      this.door = door;
    }

    boolean isProbed() {
      return this == API_PROBED || this == CONSUL_PROBED;
    }

    /** The Java client renews by itself, on the real clock. */
    boolean sendsHeartbeats() {
      return !isProbed() && this != JAVA;
    }
  }

  /** Returns the id that it registers. */
  String id() {
    return kind.name().toLowerCase(Locale.ROOT).replace('_', '-') + "-" + port;
  }

  /** Returns its id at a door. Consul's ids are those of a node, which the other doors add. */
  String idAt(Door door) {
    return kind.door == Door.CONSUL && door != Door.CONSUL ? id() + "@" + HOST : id();
  }

  boolean statesConsulWeights() {
    return kind.door == Door.CONSUL && weight != DEFAULT_WEIGHT;
  }

  String endpoint() {
    return "http://" + HOST + ":" + port;
  }

  @Override
  public String toString() {
    return service + "/" + id();
  }
}
