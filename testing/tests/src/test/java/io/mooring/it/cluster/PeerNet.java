package io.mooring.it.cluster;

import io.mooring.testing.Link;
import io.mooring.testing.SocketOwner;
import io.mooring.testing.TcpProxy;
import io.mooring.testing.TcpProxy.Route;
import java.net.Socket;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;
import java.util.function.Supplier;

/**
 * The network between members: a proxy in front of each member's peer port, and a link for each
 * ordered pair of members. Bytes from member a to member b always use the link from a to b, no
 * matter which of the two opened the connection. Members are identified by their number.
 */
public final class PeerNet implements AutoCloseable {

  /** An ordered pair of members. */
  private record Pair(int from, int to) {}

  private final Map<Pair, Link> links = new HashMap<>();
  private final List<TcpProxy> proxies = new ArrayList<>();
  private final Supplier<List<Long>> pids;

  /** The pairs whose first member cannot open a connection to the second. */
  private final Set<Pair> firewalled = new HashSet<>();

  /** Carries the connections of {@link #firewalled} pairs, and is always cut. */
  private final Link blackHole = new Link();

  /**
   * Creates a network without members.
   *
   * @param pids returns the process ids of the members by their number, 0 for one that is not
   *     running
   */
  PeerNet(Supplier<List<Long>> pids) {
    this.pids = pids;
    blackHole.cut();
  }

  /** Adds the next member and returns the port at which the others reach it. */
  synchronized int add(int peerPort) {
    int member = proxies.size();
    TcpProxy proxy = new TcpProxy(peerPort, socket -> route(socket, member));
    proxies.add(proxy);
    return proxy.port();
  }

  /** Gives a member a new port at which the others reach it, and closes the old one. */
  synchronized int move(int member, int peerPort) {
    proxies.get(member).close();
    TcpProxy proxy = new TcpProxy(peerPort, socket -> route(socket, member));
    proxies.set(member, proxy);
    return proxy.port();
  }

  /**
   * Refuses connections that other members open to a member, or accepts them again. Connections
   * that the member opens itself are not affected.
   */
  synchronized void refuse(int member, boolean now) {
    proxies.get(member).refuse(now);
  }

  /**
   * Leaves the connections that one member opens to another from now on without a response, like a
   * firewall that drops SYN packets. Open connections and the opposite direction keep working.
   */
  public synchronized void dropNewConnections(int from, int to) {
    firewalled.add(new Pair(from, to));
  }

  /** Closes the connections that one member has opened to another. */
  public synchronized void closeConnections(int from, int to) {
    proxies.get(to).reset(route -> route.forth().equals(link(from, to)));
  }

  /** Undoes {@link #dropNewConnections} for all members, and fails the pending attempts. */
  public synchronized void allowNewConnections() {
    firewalled.clear();
    proxies.forEach(proxy -> proxy.reset(route -> route.forth().equals(blackHole)));
  }

  /** Blocks traffic from one member to another. The opposite direction stays open. */
  public void cutOneWay(int from, int to) {
    link(from, to).cut();
  }

  /** Blocks traffic between two members in both directions. */
  public void cut(int a, int b) {
    cutOneWay(a, b);
    cutOneWay(b, a);
  }

  /** Blocks all traffic between a member and the others. */
  public void isolate(int member) {
    for (int other : others(member)) {
      cut(member, other);
    }
  }

  /** Blocks traffic to a member. The others still receive what it sends. */
  public void deafen(int member) {
    for (int other : others(member)) {
      cutOneWay(other, member);
    }
  }

  /** Blocks traffic from a member. It still receives what the others send. */
  public void mute(int member) {
    for (int other : others(member)) {
      cutOneWay(member, other);
    }
  }

  /** Delays traffic from one member to another. */
  public void delay(int from, int to, long millis) {
    link(from, to).delay(millis);
  }

  /** Delays each part of that traffic by a time that depends on its bytes, or on chance. */
  public void delay(int from, int to, IntToLongFunction millis) {
    link(from, to).delay(millis);
  }

  /**
   * Removes all cuts and delays.
   *
   * @param deliverHeld if true, blocked bytes are delivered now, as after a short fault; if false,
   *     connections that were cut are closed, as after a long one
   */
  public synchronized void heal(boolean deliverHeld) {
    if (!deliverHeld) {
      proxies.forEach(proxy -> proxy.reset(route -> route.forth().isCut() || route.back().isCut()));
    }
    links.values().forEach(Link::heal);
  }

  /** Closes all connections between a member and the others. */
  public synchronized void reset(int member) {
    List<Link> own =
        others(member).stream()
            .flatMap(other -> List.of(link(member, other), link(other, member)).stream())
            .toList();
    proxies.forEach(
        proxy -> proxy.reset(route -> own.contains(route.forth()) || own.contains(route.back())));
  }

  /** Returns the number of bytes sent from one member to another so far. */
  public long passedBytes(int from, int to) {
    return link(from, to).passedBytes();
  }

  /** Returns the number of bytes sent between a member and all others, in both directions. */
  public long passedBytes(int member) {
    return others(member).stream()
        .mapToLong(other -> passedBytes(member, other) + passedBytes(other, member))
        .sum();
  }

  /** Returns the number of bytes sent between all members so far. */
  public synchronized long passedBytes() {
    return links.values().stream().mapToLong(Link::passedBytes).sum();
  }

  @Override
  public synchronized void close() {
    proxies.forEach(TcpProxy::close);
    blackHole.heal();
    links.values().forEach(Link::heal);
  }

  /** Refuses a connection of unknown origin, since no cut would apply to it. */
  private Route route(Socket accepted, int to) {
    int from = SocketOwner.find(accepted.getPort(), accepted.getLocalPort(), pids.get());
    return from < 0 ? null : route(from, to);
  }

  private synchronized Route route(int from, int to) {
    return firewalled.contains(new Pair(from, to))
        ? new Route(blackHole, blackHole)
        : new Route(link(from, to), link(to, from));
  }

  private synchronized Link link(int from, int to) {
    return links.computeIfAbsent(new Pair(from, to), pair -> new Link());
  }

  private synchronized List<Integer> others(int member) {
    List<Integer> others = new ArrayList<>();
    for (int i = 0; i < proxies.size(); i++) {
      if (i != member) {
        others.add(i);
      }
    }
    return others;
  }
}
