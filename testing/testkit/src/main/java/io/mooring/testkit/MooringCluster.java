package io.mooring.testkit;

import io.mooring.testkit.internal.ClusterHandle;
import io.mooring.testkit.internal.Stubs;
import io.mooring.testkit.internal.bridge.ClusterControl;
import io.mooring.testkit.internal.bridge.ClusterSpec;
import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster of real members for a test. They listen on free ports of 127.0.0.1, where any etcd
 * client can connect.
 *
 * <pre>{@code
 * try (MooringCluster cluster = MooringCluster.start(3)) {
 *   List<URI> urls = cluster.clientUrls();
 *   cluster.leader().kill();
 *   cluster.advance(Duration.ofHours(1));
 * }
 * }</pre>
 *
 * <p>Any thread may call a cluster and its members; calls run one at a time. They block until their
 * effect has taken place, and an interrupt does not end the wait. A call that has waited for a
 * minute throws {@link IllegalStateException}, with the state of each member in its message. So do
 * the calls that need a leader, at once, if no majority of the members is running and connected,
 * and all calls that act on a closed cluster.
 */
public final class MooringCluster implements AutoCloseable {

  private final ClusterHandle handle;
  private final ClusterControl control;
  private final List<ClusterMember> members;
  private final Stubs stubs;

  private MooringCluster(ClusterHandle handle) {
    this.handle = handle;
    this.control = handle.control();
    List<ClusterMember> started = new ArrayList<>();
    for (MemberIdentity identity : handle.members()) {
      started.add(new ClusterMember(handle, started.size(), identity));
    }
    this.members = List.copyOf(started);
    this.stubs = Stubs.of(clientUrls());
  }

  /** Starts a cluster of one member, as {@link #start(int)} does. */
  public static MooringCluster start() {
    return builder().start();
  }

  /**
   * Starts a cluster on the engine {@code memory}, and waits until all members serve.
   *
   * @param members 1 to 9
   * @throws IllegalStateException if a member cannot start; nothing is left running
   */
  public static MooringCluster start(int members) {
    return builder().members(members).start();
  }

  /** Returns a builder for a cluster of one member on the engine {@code memory}. */
  public static Builder builder() {
    return new Builder();
  }

  /** Returns the client URL of each member, running or not. The URLs never change. */
  public List<URI> clientUrls() {
    return members.stream().map(ClusterMember::clientUrl).toList();
  }

  /** Returns the {@link #clientUrls} separated by commas, as etcdctl and properties take them. */
  public String endpoints() {
    return clientUrls().stream().map(URI::toString).collect(Collectors.joining(","));
  }

  /** Returns the members, running or not, in the order of {@link #clientUrls}. */
  public List<ClusterMember> members() {
    return members;
  }

  /**
   * Returns a member by its place in {@link #members}.
   *
   * @param index from 0
   * @throws IndexOutOfBoundsException if there is no such member
   */
  public ClusterMember member(int index) {
    return members.get(Objects.checkIndex(index, members.size()));
  }

  /**
   * Waits until the members of the majority serve and follow one of them, and returns that one. A
   * former leader that is paused or cut off is never returned.
   */
  public ClusterMember leader() {
    return members.get(control.leader());
  }

  /** Returns all members but the {@link #leader}, running or not. */
  public List<ClusterMember> followers() {
    ClusterMember leader = leader();
    return members.stream().filter(member -> !member.equals(leader)).toList();
  }

  /**
   * Lets time pass at once for leases, health checks, auth tokens and automatic compaction. Returns
   * when the leases that ran out are gone, with their keys, and the checks that were due have set
   * their statuses, on all members of the majority. The others learn it when they are back.
   *
   * <p>Clients get no chance to renew in that time, so a lease that is being kept alive expires
   * too, if its TTL is shorter. Elections and the timeouts of requests go by the real clock.
   *
   * @throws IllegalArgumentException if the time is negative, or all calls together exceed 100
   *     years
   */
  public void advance(Duration time) {
    control.advance(Objects.requireNonNull(time, "time"));
  }

  /**
   * Prepares the cluster for the next test. It ends all faults, restarts the members that are down,
   * deletes all keys, leases and alarms, compacts the history, and restores the users of the
   * builder. Clients stay connected and their watchers see the deletes. The revision goes on from
   * where it was.
   *
   * <p>It closes the registrations that Mooring's Java clients in this JVM have made in the
   * cluster, which would otherwise return. Two kinds stay open: that of a Spring application
   * itself, and those made outside the tests of a {@link MooringExtension}, as in a BeforeAll
   * method.
   *
   * <p>If a test has changed the membership through the API, or a member has failed, the cluster is
   * instead founded again at the same URLs, and its revision begins at 1. Clients that watch or
   * cache must then be created anew.
   */
  public void reset() {
    // Their clients may be able to finish only when the faults have ended.
    CompletableFuture<Void> stubsClosed = stubs.closeAll();
    control.reset();
    stubsClosed.join();
  }

  /** Says whether a test is running, whose registrations the next reset closes. */
  void setInTest(boolean inTest) {
    stubs.collect(inTest);
  }

  /**
   * Cuts the network between the given members and all others, in both directions. Clients still
   * reach every member. A further call cuts off a further group, and a member that restarts stays
   * in its group.
   *
   * @throws IllegalArgumentException if no member is given, or one of another cluster
   */
  public void partition(ClusterMember... side) {
    if (side.length == 0) {
      throw new IllegalArgumentException("a partition needs at least one member");
    }
    List<Integer> indexes = new ArrayList<>();
    for (ClusterMember member : side) {
      if (!members.contains(member)) {
        throw new IllegalArgumentException(member + " is not a member of " + this);
      }
      indexes.add(members.indexOf(member));
    }
    control.partition(indexes);
  }

  /** Ends all partitions. It does not wait for the members to agree; {@link #leader} does. */
  public void heal() {
    control.heal();
  }

  /** Closes all connections of clients, as {@link ClusterMember#dropConnections} does for one. */
  public void dropConnections() {
    members.forEach(ClusterMember::dropConnections);
  }

  /**
   * Compacts the history up to the current revision, on all members of the majority. Reads and
   * watches of older revisions then fail.
   *
   * @return the current revision
   */
  public long compact() {
    return control.compact();
  }

  /**
   * Returns what a client needs for TLS, with a client certificate of the user {@code root}.
   *
   * @throws IllegalStateException if the cluster was built without TLS
   */
  public ClientCertificates certificates() {
    return certificates("root");
  }

  /**
   * Returns what a client needs for TLS, with a client certificate of a user.
   *
   * @param user the common name of the certificate; the user need not exist
   * @throws IllegalStateException if the cluster was built without TLS
   */
  public ClientCertificates certificates(String user) {
    return new ClientCertificates(control.credentials(requireText(user, "the user name")));
  }

  /**
   * Returns the latest 5,000 lines that the members have logged, and between them the faults that
   * the test has injected. Works after {@link #close}, too. The text is for people to read: its
   * format may change.
   */
  public String logs() {
    return handle.logs(line -> true);
  }

  /** Ends the members, frees their ports and deletes their files. A second call has no effect. */
  @Override
  public void close() {
    stubs.close();
    handle.close();
  }

  @Override
  public String toString() {
    return "MooringCluster" + clientUrls();
  }

  private static String requireText(String value, String what) {
    if (Objects.requireNonNull(value, what).isEmpty()) {
      throw new IllegalArgumentException(what + " is empty");
    }
    return value;
  }

  /**
   * Collects the settings of a cluster, and starts any number of such clusters. Not thread-safe.
   * Its methods throw {@link IllegalArgumentException} for a value that is out of range.
   */
  public static final class Builder {

    private static final int MAX_MEMBERS = 9;

    /** The kit cannot find its members, or restart them, unless it chooses these itself. */
    private static final Set<String> RESERVED_FLAGS =
        Set.of(
            "name",
            "data-dir",
            "listen-client-urls",
            "advertise-client-urls",
            "listen-peer-urls",
            "initial-advertise-peer-urls",
            "initial-cluster",
            "initial-cluster-state");

    private final Map<String, String> flags = new HashMap<>();
    private final Map<Integer, Map<String, String>> memberFlags = new HashMap<>();
    private final Map<String, ClusterSpec.User> users = new LinkedHashMap<>();
    private int members = 1;
    private long memoryBytes = 64L << 20;
    private ClusterSpec.Tls tls = ClusterSpec.Tls.OFF;
    private @Nullable List<String> childOptions;

    private Builder() {}

    /** Returns a builder that later changes of this one do not reach. */
    Builder copy() {
      Builder copy = new Builder();
      copy.flags.putAll(flags);
      memberFlags.forEach((member, own) -> copy.memberFlags.put(member, new HashMap<>(own)));
      copy.users.putAll(users);
      copy.members = members;
      copy.memoryBytes = memoryBytes;
      copy.tls = tls;
      copy.childOptions = childOptions;
      return copy;
    }

    /**
     * Sets the number of members; 1 by default.
     *
     * @param count 1 to 9
     */
    public Builder members(int count) {
      if (count < 1 || count > MAX_MEMBERS) {
        throw new IllegalArgumentException(
            "a cluster must have 1 to " + MAX_MEMBERS + " members, not " + count);
      }
      members = count;
      return this;
    }

    /**
     * Sets the storage engine of all members.
     *
     * @param name {@code memory} (the default), {@code lmdb} or {@code rocksdb}
     */
    public Builder engine(String name) {
      return flag("storage-engine", requireText(name, "the engine name"));
    }

    /**
     * Sets the heap from which each member sizes its buffers, caches and quota; 64 MiB by default.
     */
    public Builder memoryBudget(long bytes) {
      if (bytes <= 0) {
        throw new IllegalArgumentException("the memory budget must be positive, not " + bytes);
      }
      memoryBytes = bytes;
      return this;
    }

    /**
     * Serves clients with TLS. Each cluster gets a CA of its own, see {@link
     * MooringCluster#certificates()}. The certificate of the members names {@code 127.0.0.1} and
     * {@code localhost}.
     */
    public Builder tls() {
      tls = ClusterSpec.Tls.SERVER;
      return this;
    }

    /**
     * Serves clients with TLS and demands a certificate of them. If there are {@link #user users},
     * a client is logged in as the common name of its certificate.
     */
    public Builder mutualTls() {
      tls = ClusterSpec.Tls.MUTUAL;
      return this;
    }

    /**
     * Lets each member answer DNS on a free port of {@code 127.0.0.1}, see {@link
     * ClusterMember#dnsAddress}. With {@link #user users}, also set the flag {@code dns-prefixes}.
     */
    public Builder dns() {
      return flag("listen-dns", "127.0.0.1:0");
    }

    /** Lets each member serve Eureka's clients, at {@link ClusterMember#eurekaUrl}. */
    public Builder eureka() {
      return flag("listen-eureka", "127.0.0.1:0");
    }

    /**
     * Lets each member serve Consul's clients, at {@link ClusterMember#consulUrl}. Checks other
     * than those with a TTL also need {@link #healthChecks}.
     */
    public Builder consul() {
      return flag("listen-consul", "127.0.0.1:0");
    }

    /**
     * Lets the members probe instances on the loopback addresses, such as the servers of a test.
     * {@link MooringCluster#advance} runs the probes that become due.
     */
    public Builder healthChecks() {
      return flag("health-check-networks", "127.0.0.0/8,::1");
    }

    /**
     * Adds a user, and enables authentication. The user {@code root} may do everything; unless it
     * is added, it exists without a password. Any other user has a role of its own name.
     *
     * @param password at most 72 bytes in UTF-8
     * @param prefixes of the keys that the user may read and write; without any, all keys
     */
    public Builder user(String name, String password, String... prefixes) {
      requireText(name, "the user name");
      requireText(password, "the password of " + name);
      if (name.equals("root") && prefixes.length > 0) {
        throw new IllegalArgumentException("the root user cannot be restricted to prefixes");
      }
      users.put(name, new ClusterSpec.User(name, password, List.of(prefixes)));
      return this;
    }

    /**
     * Sets a flag of the server on all members. {@link #start} checks it. The kit's own defaults
     * can be replaced: {@code unsafe-no-fsync=true} and {@code bcrypt-cost=4}. The flags for the
     * names, URLs and data directories of the members cannot.
     *
     * @param name as on the command line, with or without the leading dashes
     */
    public Builder flag(String name, String value) {
      flags.put(flagName(name), Objects.requireNonNull(value, "value"));
      return this;
    }

    /**
     * Sets a flag on one member, where it wins over {@link #flag(String, String)}.
     *
     * @param member its index, from 0
     */
    public Builder flag(int member, String name, String value) {
      memberFlags
          .computeIfAbsent(member, any -> new HashMap<>())
          .put(flagName(name), Objects.requireNonNull(value, "value"));
      return this;
    }

    /**
     * Runs the members in a JVM of their own, where they share neither heap nor agents with the
     * test, and go on while a debugger suspends it. That JVM ends with the cluster, or with this
     * one. Everything else works the same.
     *
     * @param jvmOptions for that JVM, such as {@code -Xmx1g}
     */
    public Builder childProcess(String... jvmOptions) {
      childOptions = List.of(jvmOptions);
      return this;
    }

    /**
     * Starts a cluster, and waits until all members serve. After a failure nothing is left running.
     *
     * @throws IllegalArgumentException if a flag is unknown or has a wrong value
     * @throws IllegalStateException if a member cannot start; the message has the members' logs
     */
    public MooringCluster start() {
      List<Map<String, String>> all = flagsByMember();
      List<ClusterSpec.User> allUsers = List.copyOf(users.values());
      return new MooringCluster(
          ClusterHandle.start(
              directory -> new ClusterSpec(directory.toString(), all, memoryBytes, tls, allUsers),
              childOptions));
    }

    private List<Map<String, String>> flagsByMember() {
      for (int member : memberFlags.keySet()) {
        if (member < 0 || member >= members) {
          throw new IllegalArgumentException(
              "a flag is set for member "
                  + member
                  + ", but valid member indexes are 0 to "
                  + (members - 1));
        }
      }
      List<Map<String, String>> all = new ArrayList<>();
      for (int member = 0; member < members; member++) {
        Map<String, String> own = new HashMap<>(flags);
        own.putAll(memberFlags.getOrDefault(member, Map.of()));
        all.add(own);
      }
      return all;
    }

    private static String flagName(String given) {
      String name = requireText(given, "the flag name").replaceFirst("^--?", "");
      if (RESERVED_FLAGS.contains(name)) {
        throw new IllegalArgumentException(
            name + ": this flag is managed by the test kit and cannot be set");
      }
      return name;
    }
  }
}
