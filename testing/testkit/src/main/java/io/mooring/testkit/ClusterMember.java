package io.mooring.testkit;

import io.mooring.testkit.internal.ClusterHandle;
import io.mooring.testkit.internal.bridge.ClusterControl;
import io.mooring.testkit.internal.bridge.MemberIdentity;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Objects;

/**
 * One member of a {@link MooringCluster}, and the faults that can hit it. It keeps its name, id,
 * ports and data across restarts. {@link MooringCluster#reset} ends all faults. Threads, waiting
 * and errors are as the cluster describes them.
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

  /** Returns the name: {@code m0}, {@code m1} and so on. */
  public String name() {
    return identity.name();
  }

  /** Returns the id, as in the member list and in the header of each response. */
  public long id() {
    return identity.id();
  }

  /** Returns where the member serves clients. */
  public URI clientUrl() {
    return identity.clientUrl();
  }

  /** Returns where the member serves the other members. */
  public URI peerUrl() {
    return identity.peerUrl();
  }

  /**
   * Returns where the member answers DNS, over UDP and TCP.
   *
   * @throws IllegalStateException unless the cluster was built with {@link
   *     MooringCluster.Builder#dns} or the flag {@code listen-dns}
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
   *     MooringCluster.Builder#eureka} or the flag {@code listen-eureka}
   */
  public URI eurekaUrl() {
    return urlOf("eureka").resolve("/eureka/");
  }

  /**
   * Returns where the member serves Consul's HTTP API.
   *
   * @throws IllegalStateException unless the cluster was built with {@link
   *     MooringCluster.Builder#consul} or the flag {@code listen-consul}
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

  /** Returns false once the member is killed, stopped or has failed. A paused member is running. */
  public boolean isRunning() {
    return handle.isRunning(index);
  }

  /**
   * Ends the member as a crash does: its connections break without notice, and a leader hands
   * nothing over. Acknowledged writes are kept. No effect on a member that is down.
   */
  public void kill() {
    control.kill(index);
  }

  /**
   * Ends the member as SIGTERM does: calls in progress may finish, and a leader hands its
   * leadership over. No effect on a member that is down.
   */
  public void stop() {
    control.stop(index);
  }

  /**
   * Starts the member again, after a {@link #stop} if it is running, and waits until it serves. A
   * member needs a majority for that. Without one this method returns at once, and the member
   * serves when the majority is back.
   */
  public void restart() {
    control.restart(index);
  }

  /**
   * Freezes the member, as SIGSTOP or a long garbage collection does: its connections stay open,
   * and nothing is answered.
   *
   * @throws IllegalStateException if the member is down
   */
  public void pause() {
    control.pause(index);
  }

  /** Lets a paused member go on. A former leader believes for a moment that it still leads. */
  public void resume() {
    control.resume(index);
  }

  /** Closes the connections of all clients of this member without notice. They may reconnect. */
  public void dropConnections() {
    control.dropConnections(index);
  }

  /**
   * Discards all that the member sends on the client connections that are open now. It still
   * carries out their requests, and new connections work. A write on such a connection, followed by
   * {@link #dropConnections}, is a write that took effect and whose response was lost.
   */
  public void dropResponses() {
    control.dropResponses(index);
  }

  /**
   * Makes each sync of the member's log take longer, until {@link #restoreDisk}. A write is that
   * much slower if every majority has such a member.
   *
   * @throws IllegalArgumentException if the delay is negative
   */
  public void slowDisk(Duration delay) {
    control.slowDisk(index, Objects.requireNonNull(delay, "delay"));
  }

  /**
   * Makes the member find its disk full, until {@link #restoreDisk}; nothing is written to the real
   * disk. If the member belongs to the majority, this waits for the alarm {@code NOSPACE}: all
   * members then refuse puts and lease grants, and still serve reads and deletes.
   */
  public void fillDisk() {
    control.fillDisk(index);
  }

  /**
   * Ends {@link #slowDisk} and {@link #fillDisk}. If the member belongs to the majority, this waits
   * until its alarm is cleared.
   */
  public void restoreDisk() {
    control.restoreDisk(index);
  }

  /** Returns this member's lines of {@link MooringCluster#logs}. */
  public String logs() {
    return handle.logs(line -> line.source().equals(name()));
  }

  @Override
  public String toString() {
    return name() + " (" + clientUrl() + ")";
  }
}
