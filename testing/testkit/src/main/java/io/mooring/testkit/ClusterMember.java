package io.mooring.testkit;

import io.mooring.testkit.internal.ClusterHandle;
import io.mooring.testkit.internal.bridge.ClusterControl;
import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;

/**
 * One member of a {@link MooringCluster}, with methods to inject faults into it. A member keeps its
 * name, ID, ports and data across restarts. {@link MooringCluster#reset} clears all faults. See
 * {@link MooringCluster} for the rules on thread safety, blocking and errors.
 *
 * <p>This class also represents {@linkplain MooringCluster#readReplicas read replicas}. They have
 * no member ID or peer URL, and their faults affect only their own clients.
 */
public final class ClusterMember {

  private final ClusterHandle handle;
  private final ClusterControl control;
  private final int index;
  private final MemberIdentity identity;

  ClusterMember(ClusterHandle handle, int index, MemberIdentity identity) {
    this.handle = handle;
    this.control = handle.control();
    this.index = index;
    this.identity = identity;
  }

  /**
   * Returns the member's name: {@code m0}, {@code m1} and so on, or {@code r0} for the first read
   * replica.
   */
  public String name() {
    return identity.name();
  }

  /**
   * Returns the member ID, as it appears in the member list and in response headers.
   *
   * @throws IllegalStateException for a read replica
   */
  public long id() {
    requireMember("member ID");
    return identity.id();
  }

  /** Returns the URL at which the member serves clients. */
  public URI clientUrl() {
    return identity.clientUrl();
  }

  /**
   * Returns the URL at which the member serves its peers.
   *
   * @throws IllegalStateException for a read replica
   */
  public URI peerUrl() {
    requireMember("peer URL");
    return identity.peerUrl();
  }

  private void requireMember(String attribute) {
    if (identity.isReadReplica()) {
      throw new IllegalStateException(name() + " is a read replica, which has no " + attribute);
    }
  }

  /**
   * Returns the address at which the member serves DNS, over both UDP and TCP.
   *
   * @throws IllegalStateException unless the cluster was built with {@link
   *     MooringCluster.Builder#dns} or the {@code listen-dns} flag
   */
  public InetSocketAddress dnsAddress() {
    String address = listener("dns");
    int colon = address.lastIndexOf(':');
    return new InetSocketAddress(
        address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
  }

  /**
   * Returns the value for a client's {@code eureka.client.service-url.defaultZone}.
   *
   * @throws IllegalStateException unless the cluster was built with {@link
   *     MooringCluster.Builder#eureka} or the {@code listen-eureka} flag
   */
  public URI eurekaUrl() {
    return urlOf("eureka").resolve("/eureka/");
  }

  /**
   * Returns the URL at which the member serves Consul's HTTP API.
   *
   * @throws IllegalStateException unless the cluster was built with {@link
   *     MooringCluster.Builder#consul} or the {@code listen-consul} flag
   */
  public URI consulUrl() {
    return urlOf("consul");
  }

  private URI urlOf(String protocol) {
    String address = listener(protocol);
    return URI.create(address.contains("://") ? address : "http://" + address);
  }

  private String listener(String protocol) {
    String address = identity.listeners().getOrDefault("listen-" + protocol, "");
    if (address.isEmpty()) {
      throw new IllegalStateException(
          "%s does not serve %s: call %s() on the builder".formatted(name(), protocol, protocol));
    }
    return address;
  }

  /**
   * Returns false if the member has been killed or stopped, or has failed. A paused member counts
   * as running.
   */
  public boolean isRunning() {
    return handle.isRunning(index);
  }

  /**
   * Simulates a crash: the member's connections break without warning, and a leader does not
   * transfer its leadership. Acknowledged writes are preserved. Has no effect if the member is
   * down.
   */
  public void kill() {
    control.kill(index);
  }

  /**
   * Stops the member gracefully, as SIGTERM does: calls in progress may finish, and a leader
   * transfers its leadership. Has no effect if the member is down.
   */
  public void stop() {
    control.stop(index);
  }

  /**
   * Restarts the member and waits until it serves requests. A running member is first stopped as by
   * {@link #stop}. Serving requires a quorum; without one, this method returns immediately, and the
   * member starts serving once the quorum is restored.
   */
  public void restart() {
    control.restart(index);
  }

  /**
   * Freezes the member, as SIGSTOP or a long garbage collection pause would. Its connections stay
   * open, but it does not respond.
   *
   * @throws IllegalStateException if the member is down
   */
  public void pause() {
    control.pause(index);
  }

  /** Resumes a paused member. A former leader briefly believes that it is still the leader. */
  public void resume() {
    control.resume(index);
  }

  /** Abruptly closes all client connections to this member. Clients may reconnect. */
  public void dropConnections() {
    control.dropConnections(index);
  }

  /**
   * Discards everything that the member sends on its currently open client connections. It still
   * executes their requests, and new connections work normally. To simulate a write that took
   * effect but whose response was lost, write on such a connection and then call {@link
   * #dropConnections}.
   */
  public void dropResponses() {
    control.dropResponses(index);
  }

  /**
   * Adds a delay to every sync of the member's Raft log, until {@link #restoreDisk} is called.
   * Writes are slowed by this delay only if every possible quorum includes a member with a slow
   * disk.
   *
   * @throws IllegalArgumentException if the delay is negative
   */
  public void slowDisk(Duration delay) {
    control.slowDisk(index, Objects.requireNonNull(delay, "delay"));
  }

  /**
   * Simulates a full disk until {@link #restoreDisk} is called, without filling the real disk. If
   * the member is part of the majority, this waits for the {@code NOSPACE} alarm. All members then
   * reject puts and lease grants, but still serve reads and deletes.
   */
  public void fillDisk() {
    control.fillDisk(index);
  }

  /**
   * Undoes {@link #slowDisk} and {@link #fillDisk}. If the member is part of the majority, this
   * waits until its alarm is cleared.
   */
  public void restoreDisk() {
    control.restoreDisk(index);
  }

  /** Returns this member's lines from {@link MooringCluster#logs}. */
  public String logs() {
    return handle.logs(line -> line.source().equals(name()));
  }

  @Override
  public String toString() {
    return name() + " (" + clientUrl() + ")";
  }
}
