package io.mooring.testkit;

import io.mooring.testkit.internal.ClusterHandle;
import io.mooring.testkit.internal.StubRegistrations;
import io.mooring.testkit.internal.bridge.ClusterControl;
import io.mooring.testkit.internal.bridge.ClusterSpec;
import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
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
 * A cluster of real members for use in a test. The members listen on free ports on 127.0.0.1, and
 * any etcd client can connect to them.
 *
 * <pre>{@code
 * try (MooringCluster cluster = MooringCluster.start(3)) {
 *   List<URI> urls = cluster.clientUrls();
 *   cluster.leader().kill();
 *   cluster.advance(Duration.ofHours(1));
 * }
 * }</pre>
 *
 * <p>A cluster and its members may be called from any thread; calls run one at a time. Each call
 * blocks until it has taken effect, and cannot be interrupted. A call that has waited for one
 * minute throws {@link IllegalStateException}, with the state of each member in the message. Calls
 * that need a leader throw the same exception immediately unless a majority of the members is
 * running and connected. Any call that acts on a closed cluster also throws it.
 */
public final class MooringCluster implements AutoCloseable {

  private final ClusterHandle handle;
  private final ClusterControl control;
  private final List<ClusterMember> members;
  private final List<ClusterMember> readReplicas;

  /** The members, followed by the read replicas. */
  private final List<ClusterMember> all;

  private final StubRegistrations stubs;

  private MooringCluster(ClusterHandle handle) {
    this.handle = handle;
    this.control = handle.control();
    List<ClusterMember> started = new ArrayList<>();
    for (MemberIdentity identity : handle.members()) {
      started.add(new ClusterMember(handle, started.size(), identity));
    }
    int memberCount = (int) handle.members().stream().filter(it -> !it.isReadReplica()).count();
    this.all = List.copyOf(started);
    this.members = all.subList(0, memberCount);
    this.readReplicas = all.subList(memberCount, all.size());
    this.stubs = StubRegistrations.of(all.stream().map(ClusterMember::clientUrl).toList());
  }

  /** Starts a single-member cluster. See {@link #start(int)}. */
  public static MooringCluster start() {
    return builder().start();
  }

  /**
   * Starts a cluster with the {@code memory} engine, and waits until all members are serving.
   *
   * @param members the number of members, from 1 to 9
   * @throws IllegalStateException if a member cannot start, in which case nothing is left running
   */
  public static MooringCluster start(int members) {
    return builder().members(members).start();
  }

  /** Returns a builder that defaults to a single member with the {@code memory} engine. */
  public static Builder builder() {
    return new Builder();
  }

  /** Returns the client URL of every member, whether running or not. The URLs never change. */
  public List<URI> clientUrls() {
    return members.stream().map(ClusterMember::clientUrl).toList();
  }

  /**
   * Returns the {@link #clientUrls} as a comma-separated list, the format used by etcdctl and in
   * properties.
   */
  public String endpoints() {
    return clientUrls().stream().map(URI::toString).collect(Collectors.joining(","));
  }

  /** Returns all members, whether running or not, in the same order as {@link #clientUrls}. */
  public List<ClusterMember> members() {
    return members;
  }

  /**
   * Returns the {@linkplain Builder#readReplicas read replicas}, whether running or not. They are
   * not included in {@link #members}, {@link #clientUrls} or {@link #endpoints}.
   */
  public List<ClusterMember> readReplicas() {
    return readReplicas;
  }

  /**
   * Returns the member at the given position in {@link #members}.
   *
   * @param index the zero-based index
   * @throws IndexOutOfBoundsException if there is no such member
   */
  public ClusterMember member(int index) {
    return members.get(Objects.checkIndex(index, members.size()));
  }

  /**
   * Waits until the members in the majority are serving and agree on one of them as the leader, and
   * returns that leader. Never returns a former leader that is paused or partitioned.
   */
  public ClusterMember leader() {
    return members.get(control.leader());
  }

  /** Returns all members except the {@link #leader}, whether running or not. */
  public List<ClusterMember> followers() {
    ClusterMember leader = leader();
    return members.stream().filter(member -> !member.equals(leader)).toList();
  }

  /**
   * Instantly advances the clock for leases, health checks, auth tokens and automatic compaction.
   * When this method returns, every member in the majority has deleted the expired leases and their
   * keys, and has the updated status of each health check that became due. The other members catch
   * up when they rejoin.
   *
   * <p>Clients have no chance to renew during the skipped time, so even a lease that is being kept
   * alive expires if its TTL is shorter than {@code time}. Elections and request timeouts use the
   * real clock. An instance that sent its heartbeats to a member that is now killed, paused or
   * partitioned may need its TTL and one more second, counted from that fault.
   *
   * @throws IllegalArgumentException if {@code time} is negative, or the total of all calls exceeds
   *     100 years
   */
  public void advance(Duration time) {
    control.advance(Objects.requireNonNull(time, "time"));
  }

  /**
   * Prepares the cluster for the next test. This clears all faults, restarts any members that are
   * down, deletes all keys, leases and alarms, compacts the history, and restores the users defined
   * on the builder. Clients stay connected, and their watchers see the deletes. The revision
   * continues from its current value.
   *
   * <p>It also closes the registrations that Mooring's Java clients in this JVM have made in the
   * cluster, because the clients would otherwise recreate them. Two kinds stay open: a Spring
   * application's own registration, and registrations made outside the tests of a {@link
   * MooringExtension}, such as in a {@code BeforeAll} method.
   *
   * <p>If a test has changed the membership through the API, or a member has failed, the cluster is
   * instead bootstrapped again at the same URLs, and its revision restarts at 1. Clients that watch
   * or cache must then be recreated.
   */
  public void reset() {
    // Wait only after the reset, because the clients may be unable to finish until the faults are
    // cleared.
    CompletableFuture<Void> stubsClosed = stubs.closeAll();
    control.reset();
    stubsClosed.join();
  }

  /** Sets whether a test is running. The next reset closes the registrations made during a test. */
  void setInTest(boolean inTest) {
    stubs.setTracking(inTest);
  }

  /**
   * Partitions the given members or read replicas from all others, in both directions. Clients can
   * still reach every member. Each additional call splits off another group, and a member that
   * restarts stays in its group.
   *
   * @throws IllegalArgumentException if no member is given, or one belongs to another cluster
   */
  public void partition(ClusterMember... side) {
    if (side.length == 0) {
      throw new IllegalArgumentException("a partition needs at least one member");
    }
    List<Integer> indexes = new ArrayList<>();
    for (ClusterMember member : side) {
      if (!all.contains(member)) {
        throw new IllegalArgumentException(member + " is not a member of " + this);
      }
      indexes.add(all.indexOf(member));
    }
    control.partition(indexes);
  }

  /**
   * Heals all partitions. This does not wait for the members to agree on a leader; call {@link
   * #leader} for that.
   */
  public void heal() {
    control.heal();
  }

  /**
   * Closes all client connections to every member and read replica. See {@link
   * ClusterMember#dropConnections}.
   */
  public void dropConnections() {
    all.forEach(ClusterMember::dropConnections);
  }

  /**
   * Compacts the history up to the current revision on every member in the majority. Reads and
   * watches of older revisions then fail.
   *
   * @return the current revision
   */
  public long compact() {
    return control.compact();
  }

  /**
   * Returns the TLS files for a client, with a client certificate for the {@code root} user.
   *
   * @throws IllegalStateException if the cluster was built without TLS
   */
  public ClientCertificates certificates() {
    return certificates("root");
  }

  /**
   * Returns the TLS files for a client, with a client certificate for the given user.
   *
   * @param user the certificate's common name; the user does not have to exist
   * @throws IllegalStateException if the cluster was built without TLS
   */
  public ClientCertificates certificates(String user) {
    return new ClientCertificates(control.credentials(requireText(user, "the user name")));
  }

  /**
   * Returns the last 5,000 lines of the members' server logs, interleaved with the faults that the
   * test injected. This also works after {@link #close}. The text is meant for humans, and its
   * format may change.
   */
  public String logs() {
    return handle.logs(line -> true);
  }

  /**
   * Stops the members, frees their ports and deletes their files. Subsequent calls have no effect.
   */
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
   * Configures a cluster, and can start any number of clusters with that configuration. Not
   * thread-safe. Its methods throw {@link IllegalArgumentException} for out-of-range values.
   */
  public static final class Builder {

    private static final int MAX_MEMBERS = 9;
    private static final int MAX_READ_REPLICAS = 16;

    /** The test kit must set these itself in order to find and restart its members. */
    private static final Set<String> RESERVED_FLAGS =
        Set.of(
            "name",
            "data-dir",
            "listen-client-urls",
            "advertise-client-urls",
            "listen-peer-urls",
            "initial-advertise-peer-urls",
            "initial-cluster",
            "initial-cluster-state",
            "read-replica");

    private final Map<String, String> flags = new HashMap<>();
    private final Map<Integer, Map<String, String>> memberFlags = new HashMap<>();
    private final Map<String, ClusterSpec.User> users = new LinkedHashMap<>();
    private int members = 1;
    private int readReplicas;
    private long memoryBytes = 64L << 20;
    private ClusterSpec.Tls tls = ClusterSpec.Tls.OFF;
    private @Nullable List<String> childJvmOptions;

    private Builder() {}

    /** Returns a copy that is unaffected by later changes to this builder. */
    Builder copy() {
      Builder copy = new Builder();
      copy.flags.putAll(flags);
      memberFlags.forEach((member, own) -> copy.memberFlags.put(member, new HashMap<>(own)));
      copy.users.putAll(users);
      copy.members = members;
      copy.readReplicas = readReplicas;
      copy.memoryBytes = memoryBytes;
      copy.tls = tls;
      copy.childJvmOptions = childJvmOptions;
      return copy;
    }

    /**
     * Sets the number of members. The default is 1.
     *
     * @param count from 1 to 9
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
     * Sets the number of read replicas, which use the settings that apply to all members. The
     * default is 0. See {@link MooringCluster#readReplicas}.
     *
     * @param count from 0 to 16
     */
    public Builder readReplicas(int count) {
      if (count < 0 || count > MAX_READ_REPLICAS) {
        throw new IllegalArgumentException(
            "a cluster must have 0 to " + MAX_READ_REPLICAS + " read replicas, not " + count);
      }
      readReplicas = count;
      return this;
    }

    /**
     * Sets the storage engine for all members.
     *
     * @param name {@code memory} (the default), {@code lmdb} or {@code rocksdb}
     */
    public Builder engine(String name) {
      return flag("storage-engine", requireText(name, "the engine name"));
    }

    /**
     * Sets the heap budget from which each member sizes its buffers, caches and quota. The default
     * is 64 MiB.
     */
    public Builder memoryBudget(long bytes) {
      if (bytes <= 0) {
        throw new IllegalArgumentException("the memory budget must be positive, not " + bytes);
      }
      memoryBytes = bytes;
      return this;
    }

    /**
     * Enables TLS for clients. Each cluster gets its own CA; see {@link
     * MooringCluster#certificates()}. The members' certificate is valid for {@code 127.0.0.1} and
     * {@code localhost}.
     */
    public Builder tls() {
      tls = ClusterSpec.Tls.SERVER;
      return this;
    }

    /**
     * Enables TLS for clients and requires client certificates. If {@link #user users} are defined,
     * a client is authenticated as the common name in its certificate.
     */
    public Builder mutualTls() {
      tls = ClusterSpec.Tls.MUTUAL;
      return this;
    }

    /**
     * Enables DNS on each member, on a free port on {@code 127.0.0.1}; see {@link
     * ClusterMember#dnsAddress}. If {@link #user users} are defined, also set the {@code
     * dns-prefixes} flag.
     */
    public Builder dns() {
      return flag("listen-dns", "127.0.0.1:0");
    }

    /** Enables the Eureka API on each member, at {@link ClusterMember#eurekaUrl}. */
    public Builder eureka() {
      return flag("listen-eureka", "127.0.0.1:0");
    }

    /**
     * Enables the Consul API on each member, at {@link ClusterMember#consulUrl}. Checks other than
     * TTL checks also require {@link #healthChecks}.
     */
    public Builder consul() {
      return flag("listen-consul", "127.0.0.1:0");
    }

    /**
     * Allows the members to probe instances on loopback addresses, such as a test's own servers.
     * {@link MooringCluster#advance} runs the probes that become due.
     */
    public Builder healthChecks() {
      return flag("health-check-networks", "127.0.0.0/8,::1");
    }

    /**
     * Adds a user and enables authentication. The {@code root} user has full access, and exists
     * without a password unless it is added explicitly. Every other user gets a role with the same
     * name.
     *
     * @param password at most 72 bytes in UTF-8
     * @param prefixes the key prefixes that the user may read and write; if none are given, all
     *     keys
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
     * Sets a server flag on all members. The flag is validated by {@link #start}. You can override
     * the test kit's own defaults, {@code unsafe-no-fsync=true} and {@code bcrypt-cost=4}, but not
     * the flags for member names, URLs and data directories.
     *
     * @param name the command-line name, with or without the leading dashes
     */
    public Builder flag(String name, String value) {
      flags.put(flagName(name), Objects.requireNonNull(value, "value"));
      return this;
    }

    /**
     * Sets a flag on one member, overriding {@link #flag(String, String)}.
     *
     * @param member the member's zero-based index
     */
    public Builder flag(int member, String name, String value) {
      memberFlags
          .computeIfAbsent(member, any -> new HashMap<>())
          .put(flagName(name), Objects.requireNonNull(value, "value"));
      return this;
    }

    /**
     * Runs the members in a child JVM, where they share neither the heap nor agents with the test,
     * and keep running while a debugger suspends the test. The child JVM exits when the cluster is
     * closed or this JVM exits. Everything else works the same way.
     *
     * @param jvmOptions options for the child JVM, such as {@code -Xmx1g}
     */
    public Builder childProcess(String... jvmOptions) {
      childJvmOptions = List.of(jvmOptions);
      return this;
    }

    /**
     * Starts a cluster and waits until all members are serving. If this fails, nothing is left
     * running.
     *
     * @throws IllegalArgumentException if a flag is unknown or has an invalid value
     * @throws IllegalStateException if a member cannot start; the message includes the members'
     *     logs
     */
    public MooringCluster start() {
      List<Map<String, String>> all = flagsByMember();
      List<ClusterSpec.User> allUsers = List.copyOf(users.values());
      return new MooringCluster(
          ClusterHandle.start(
              directory -> new ClusterSpec(directory.toString(), all, memoryBytes, tls, allUsers),
              childJvmOptions));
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
      Map<String, String> replicaFlags = new HashMap<>(flags);
      replicaFlags.put("read-replica", "true");
      all.addAll(Collections.nCopies(readReplicas, replicaFlags));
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
