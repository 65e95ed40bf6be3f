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
 * A client as the {@link ClientShares} know it: a connection from an address, perhaps with a user
 * and a namespace. It keeps what it has acquired until it releases that, through the same holder.
 * Any thread.
 */
public final class Holder implements BackPressure.Client {

  /** The member itself. It has no share: only the accounts limit it. */
  public static final Holder MEMBER = new Holder(null, "", 0, 0, "", "");

  private final @Nullable ClientShares shares;
  private final String address;
  private final int port;
  private final long connection;
  private final String user;
  private final String namespace;

  /** Made on first use, since most calls acquire nothing. */
  private volatile @Nullable List<ShareKey> keys;

  /** The last result of {@link #as}, which the further calls of a connection reuse. */
  private volatile @Nullable Holder lastLogin;

  Holder(
      @Nullable ClientShares shares,
      String address,
      int port,
      long connection,
      String user,
      String namespace) {
    this.shares = shares;
    this.address = address;
    this.port = port;
    this.connection = connection;
    this.user = user;
    this.namespace = namespace;
  }

  /**
   * Returns the holder of a call that has proved its user. The connection and its streams were
   * admitted before any login, and go on counting for their address.
   */
  public Holder as(String name) {
    if (shares == null || name.isEmpty() || name.equals(user)) {
      return this;
    }
    Holder login = lastLogin;
    if (login == null || !login.user.equals(name)) {
      login = new Holder(shares, address, port, connection, name, namespace);
      lastLogin = login;
    }
    return login;
  }

  /** Returns the holder of a request that also counts for a namespace of the registry. */
  public Holder in(String name) {
    return new Holder(shares, address, port, connection, user, name);
  }

  /** Acquires memory of an account; false if that is refused. */
  public boolean tryAcquire(MemoryAccount account, long bytes) {
    return tryAcquire(account, bytes, Margin.NONE);
  }

  /** Acquires memory for a call, for which some is left when all else is refused. */
  public boolean tryAcquire(MemoryAccount account, long bytes, Margin margin) {
    return shares == null
        ? account.tryAcquire(bytes)
        : shares.tryAcquire(this, account, bytes, margin);
  }

  /** Acquires memory for a reply, if that fits into a fraction of the account's capacity. */
  public boolean tryAcquireReply(MemoryAccount account, long bytes, double fraction) {
    return shares == null
        ? account.tryAcquire(bytes, fraction)
        : shares.tryAcquireReply(this, account, bytes, fraction);
  }

  public void release(MemoryAccount account, long bytes) {
    if (shares != null && bytes > 0) {
      shares.of(account).remove(this, bytes);
    }
    account.release(bytes);
  }

  /** Returns whether this connection holds any of an account; true for the member. */
  public boolean holdsAny(MemoryAccount account) {
    return shares == null || shares.of(account).hasShare(keys().get(0));
  }

  /** Acquires one of a resource that is counted; false if that is refused. */
  public boolean tryAcquire(Resource resource) {
    return shares == null || shares.tryAcquire(this, resource);
  }

  public void release(Resource resource) {
    if (shares != null) {
      shares.of(resource).remove(this, 1);
    }
  }

  /** Records that a request of this client was refused, for the metrics and the log. */
  public void refused(BackPressure.Reason reason) {
    if (shares != null) {
      shares.backPressure().record(reason, this);
    }
  }

  /** Records the failure of a request, if it is a refusal; returns whether it is. */
  public boolean recordIfRefused(Throwable failure) {
    BackPressure.Reason reason = BackPressure.Reason.of(failure);
    if (reason != null) {
      refused(reason);
    }
    return reason != null;
  }

  @Override
  public String address() {
    return address;
  }

  List<ShareKey> keys() {
    List<ShareKey> known = keys;
    if (known == null) {
      known = new ArrayList<>(4);
      known.add(new ShareKey(Scope.CLIENT, toString(), namespace.isEmpty() ? connection : 0));
      known.add(new ShareKey(Scope.ADDRESS, userAtAddress(), 0));
      if (!user.isEmpty()) {
        known.add(new ShareKey(Scope.USER, "user " + user, 0));
      }
      if (!namespace.isEmpty()) {
        known.add(new ShareKey(Scope.NAMESPACE, "namespace " + namespace, 0));
      }
      keys = known;
    }
    return known;
  }

  private String userAtAddress() {
    String from = address.isEmpty() ? "a Unix socket" : address;
    return user.isEmpty() ? from : "user " + user + " at " + from;
  }

  @Override
  public String toString() {
    if (!namespace.isEmpty()) {
      return userAtAddress() + " in namespace " + namespace;
    }
    return address.isEmpty() ? userAtAddress() : userAtAddress() + " (port " + port + ")";
  }
}
