package io.mooring.it.day;

import static io.mooring.it.day.Day.REMOTE;

import io.mooring.api.testing.Volume;
import io.mooring.it.cluster.Program;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntToLongFunction;

/** A way to deploy or configure a cluster that the manual supports. Conditions can be combined. */
enum Condition {

  /** Members connect to each other directly. This is the only condition that counts no bytes. */
  DIRECT,

  /** Each peer URL leads to a TCP proxy, as under all the following conditions. */
  TCP_PROXY,

  /**
   * Members are 40 ms apart. The remote member's links, and those from the read replica, carry 1
   * Mbit/s (16 in the gate).
   */
  SLOW_LINK {
    @Override
    void impose(Day day) {
      long remoteRate = Volume.of(2_000_000, 125_000);
      day.forEachPair((from, to) -> {
        boolean remote = from == REMOTE || to == REMOTE || day.isReplica(from);
        day.net().delay(from, to, new Wire(20, remote ? remoteRate : 100_000_000));
      });
    }
  },

  /** The remote member accepts connections from the others, but cannot connect to them. */
  OUTBOUND_FIREWALL {
    @Override
    void impose(Day day) {
      day.members().stream().filter(to -> to != REMOTE).forEach(to -> block(day, REMOTE, to));
    }

    @Override
    boolean prevents(Operation operation) {
      return operation == Operation.QUERY_PEERS;
    }
  },

  /** The remote member connects to the others, but they cannot connect to it. */
  INBOUND_FIREWALL {
    @Override
    void impose(Day day) {
      day.members().stream().filter(by -> by != REMOTE).forEach(by -> block(day, by, REMOTE));
    }

    @Override
    boolean prevents(Operation operation) {
      return operation != Operation.RESTART;
    }
  },

  /** Only the open connections between members work, as in a DNS outage. */
  NO_NEW_CONNECTIONS {
    @Override
    void impose(Day day) {
      day.forEachPair(day.net()::dropNewConnections);
    }

    @Override
    boolean prevents(Operation operation) {
      return true;
    }
  },

  /** Members and clients present certificates from {@code mooring cert}. */
  MUTUAL_TLS,

  /** A fourth member is a learner, and the first of the clients' endpoints. */
  LEARNER,

  /**
   * The clients of {@link Day#FOLLOWER} use a read replica instead. It accepts no connections from
   * the members, and restarts with the remote member.
   */
  READ_REPLICA,

  /** The read replica, or else the remote member, is in a region of its own, which is cut off. */
  REMOTE_REGION,

  NO_GATEWAY(Api.GATEWAY, Api.CONSOLE),
  NO_CONSOLE(Api.CONSOLE),
  NO_CATALOG(Api.CATALOG, Api.EUREKA, Api.CONSUL, Api.DNS),
  NO_EUREKA(Api.EUREKA),
  NO_CONSUL(Api.CONSUL),
  NO_DNS(Api.DNS),
  NO_HTTP_API(Api.GATEWAY, Api.CONSOLE, Api.CATALOG, Api.EUREKA, Api.CONSUL, Api.DNS),

  LOW_FILE_LIMIT {
    @Override
    Program adapt(Program program) {
      return program.withFileLimit(512);
    }
  },

  SMALL_HEAP {
    @Override
    Program adapt(Program program) {
      return program.withJvmFlags("-Xmx128m");
    }
  };

  /** What needs a new connection, according to "Peer connectivity" in the manual. */
  enum Operation {
    RESTART,
    SNAPSHOT,
    /** Collecting the other members' clients or departures. */
    QUERY_PEERS
  }

  @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable
  private final List<Api> disabled;

  Condition(Api... disabled) {
    this.disabled = List.of(disabled);
  }

  boolean disables(Api api) {
    return disabled.contains(api);
  }

  /** Changes the command line of a member. */
  Program adapt(Program program) {
    return program;
  }

  /** Changes the network of the running cluster. May be called again. */
  void impose(Day day) {}

  /** Returns whether an operation that involves the remote member cannot succeed. */
  boolean prevents(Operation operation) {
    return false;
  }

  private static void block(Day day, int from, int to) {
    day.net().dropNewConnections(from, to);
    day.net().closeConnections(from, to);
  }

  /** The delay of a link whose connections share its bandwidth. Called under the link's lock. */
  private static final class Wire implements IntToLongFunction {

    /** The proxy delays one read at a time, so latency on bulk data would limit the bandwidth. */
    private static final int BULK_BYTES = 16 << 10;

    private final long latencyMs;
    private final long bytesPerSecond;
    private long idleAtNs = System.nanoTime();

    Wire(long latencyMs, long bytesPerSecond) {
      this.latencyMs = latencyMs;
      this.bytesPerSecond = bytesPerSecond;
    }

    @Override
    public long applyAsLong(int bytes) {
      long nowNs = System.nanoTime();
      long waitNs =
          Math.max(0, idleAtNs - nowNs) + TimeUnit.SECONDS.toNanos(bytes) / bytesPerSecond;
      idleAtNs = nowNs + waitNs;
      return TimeUnit.NANOSECONDS.toMillis(waitNs) + (bytes < BULK_BYTES ? latencyMs : 0);
    }
  }
}
