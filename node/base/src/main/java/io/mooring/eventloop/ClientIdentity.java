package io.mooring.eventloop;

import io.mooring.base.BackPressure;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.ClientShares.Margin;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.eventloop.FairShares.Scope;
import io.mooring.eventloop.FairShares.ShareKey;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A client's identity for {@link ClientShares}: a connection from an address, optionally with a
 * user and a namespace. Whatever is acquired through an instance must be released through the same
 * instance. Thread-safe.
 */
public final class ClientIdentity implements BackPressure.Client {

  /** The member itself. It has no share, and is limited only by the accounts. */
  public static final ClientIdentity MEMBER = new ClientIdentity(null, "", 0, 0, "", "");

  private final @Nullable ClientShares shares;
  private final String address;
  private final int port;
  private final long connectionId;
  private final String user;
  private final String namespace;

  /** Created lazily, because most calls acquire nothing. */
  private volatile @Nullable List<ShareKey> keys;

  /** The last result of {@link #withUser}, cached for later calls on the same connection. */
  private volatile @Nullable ClientIdentity lastAuthenticated;

  /** A cache that any thread may replace; {@link ClientTraffic} validates it before each use. */
  private ClientTraffic.@Nullable Counters counters;

  ClientIdentity(
      @Nullable ClientShares shares,
      String address,
      int port,
      long connectionId,
      String user,
      String namespace) {
    this.shares = shares;
    this.address = address;
    this.port = port;
    this.connectionId = connectionId;
    this.user = user;
    this.namespace = namespace;
  }

  /**
   * Returns the identity for a call authenticated as this user. The connection and its streams were
   * admitted before authentication, so they continue to count against their address.
   */
  public ClientIdentity withUser(String name) {
    if (shares == null || name.isEmpty() || name.equals(user)) {
      return this;
    }
    ClientIdentity authenticated = lastAuthenticated;
    if (authenticated == null || !authenticated.user.equals(name)) {
      authenticated = new ClientIdentity(shares, address, port, connectionId, name, namespace);
      lastAuthenticated = authenticated;
    }
    return authenticated;
  }

  /** Returns the identity for a request that also counts against a registry namespace. */
  public ClientIdentity withNamespace(String name) {
    return new ClientIdentity(shares, address, port, connectionId, user, name);
  }

  /** Acquires memory from an account. Returns false if it is rejected. */
  public boolean tryAcquire(MemoryAccount account, long bytes) {
    return tryAcquire(account, bytes, Margin.NONE);
  }

  /**
   * Acquires memory with a margin above the capacity, so that calls still succeed when everything
   * else is rejected.
   */
  public boolean tryAcquire(MemoryAccount account, long bytes, Margin margin) {
    return shares == null
        ? account.tryAcquire(bytes)
        : shares.tryAcquire(this, account, bytes, margin);
  }

  /** Acquires memory for a response, if it fits within a fraction of the account's capacity. */
  public boolean tryAcquireReply(MemoryAccount account, long bytes, double fraction) {
    return shares == null
        ? account.tryAcquire(bytes, fraction)
        : shares.tryAcquireReply(this, account, bytes, fraction);
  }

  public void release(MemoryAccount account, long bytes) {
    if (shares != null && bytes > 0) {
      shares.sharesOf(account).remove(this, bytes);
    }
    account.release(bytes);
  }

  /**
   * Returns whether this connection holds any memory in the account. Always true for {@link
   * #MEMBER}.
   */
  public boolean holdsAny(MemoryAccount account) {
    return shares == null || shares.sharesOf(account).hasShare(keys().get(0));
  }

  /** Acquires one unit of a resource that is limited by count. Returns false if it is rejected. */
  public boolean tryAcquire(Resource resource) {
    return shares == null || shares.tryAcquire(this, resource);
  }

  public void release(Resource resource) {
    if (shares != null) {
      shares.sharesOf(resource).remove(this, 1);
    }
  }

  /** Counts a request and the size of its message or body. */
  public void countRequest(long bytes) {
    if (shares != null) {
      ClientTraffic.Counters threadCounters = counters(shares);
      threadCounters.requests++;
      threadCounters.receivedBytes += bytes;
    }
  }

  /** Counts response bytes. */
  public void countSent(long bytes) {
    if (shares != null) {
      counters(shares).sentBytes += bytes;
    }
  }

  private ClientTraffic.Counters counters(ClientShares memberShares) {
    ClientTraffic.Counters threadCounters =
        memberShares.traffic().countersOf(user, address, counters);
    counters = threadCounters;
    return threadCounters;
  }

  /** Records a rejection of this client's request, for the metrics and the server log. */
  public void recordRejection(BackPressure.Reason reason) {
    if (shares != null) {
      shares.backPressure().record(reason, this);
      counters(shares).rejections++;
    }
  }

  /** Records the failure if it is a {@link BackPressure} rejection, and returns whether it was. */
  public boolean recordIfRejected(Throwable failure) {
    BackPressure.Reason reason = BackPressure.Reason.of(failure);
    if (reason != null) {
      recordRejection(reason);
    }
    return reason != null;
  }

  @Override
  public String address() {
    return address;
  }

  /** Returns a number that identifies the connection within this member. */
  public long connectionId() {
    return connectionId;
  }

  List<ShareKey> keys() {
    List<ShareKey> shareKeys = keys;
    if (shareKeys == null) {
      shareKeys = new ArrayList<>(4);
      shareKeys.add(new ShareKey(Scope.CLIENT, toString(), namespace.isEmpty() ? connectionId : 0));
      shareKeys.add(new ShareKey(Scope.ADDRESS, userAtAddress(), 0));
      if (!user.isEmpty()) {
        shareKeys.add(new ShareKey(Scope.USER, "user " + user, 0));
      }
      if (!namespace.isEmpty()) {
        shareKeys.add(new ShareKey(Scope.NAMESPACE, "namespace " + namespace, 0));
      }
      keys = shareKeys;
    }
    return shareKeys;
  }

  private String userAtAddress() {
    String from = address.isEmpty() ? "a Unix socket" : address;
    return user.isEmpty() ? from : "user " + user + " at " + from;
  }

  @Override
  public String toString() {
    if (shares == null) {
      return "this member";
    }
    if (!namespace.isEmpty()) {
      return userAtAddress() + " in namespace " + namespace;
    }
    return address.isEmpty() ? userAtAddress() : userAtAddress() + " (port " + port + ")";
  }
}
