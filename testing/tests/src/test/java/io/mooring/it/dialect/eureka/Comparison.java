package io.mooring.it.dialect.eureka;

/** What both servers have answered to a request. */
sealed interface Comparison {

  Answer eureka();

  Answer mooring();

  /** Returns whether the two have these values at a path. */
  default boolean has(String path, String atEureka, String atMooring) {
    return eureka().get(path).equals(atEureka) && mooring().get(path).equals(atMooring);
  }

  record Read(String path, boolean xml, Answer eureka, Answer mooring) implements Comparison {}

  /**
   * A write. Each answer also has the instance as it is afterwards, below {@link #AFTER}.
   *
   * @param before the instance on which both servers agreed, below {@link #AFTER}
   * @param ofPeer whether a peer had registered it, and no client has taken it over
   */
  record Write(Call call, Answer before, boolean ofPeer, Answer eureka, Answer mooring)
      implements Comparison {

    static final String AFTER = "/after/instance/";
    static final String STATUS = AFTER + "status";
    static final String OVERRIDE = AFTER + "overriddenStatus";
    static final String TIMESTAMP = AFTER + "lastDirtyTimestamp";

    boolean is(Call.Kind kind) {
      return call.kind() == kind;
    }

    boolean existed() {
      return !before.get(STATUS).isEmpty();
    }

    boolean mooringKept(String path) {
      return mooring.get(path).equals(before.get(path));
    }

    boolean eurekaKept(String path) {
      return eureka.get(path).equals(before.get(path));
    }

    String sentStatus() {
      return call.document().getString("status", "UP");
    }

    String sentOverride() {
      String lowerCase = call.document().getString("overriddenstatus", "UNKNOWN");
      return call.document().getString("overriddenStatus", lowerCase);
    }

    String sentTimestamp() {
      return call.document().getValue("lastDirtyTimestamp", "").toString();
    }
  }
}
