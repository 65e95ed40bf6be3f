package io.mooring.eventloop;

import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.ClientShares.Resource;
import io.mooring.eventloop.FairShares.Margin;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A client as the {@link FairShares} know it: a user on a connection from an address.
 *
 * <p>Each method that takes something returns null for a refusal. If the client must give way
 * later, {@code evict} runs on {@code loop}, and closes what was taken.
 */
public final class Holder {

  /** The member itself. It has no share, and never gives way. */
  public static final Holder MEMBER = new Holder(null, "", "", new Connection(0));

  /** Compared by identity: connections over a Unix socket have no port. */
  static final class Connection {
    private final int port;

    Connection(int port) {
      this.port = port;
    }
  }

  private final @Nullable ClientShares shares;
  private final String address;
  private final Connection connection;
  private volatile String user;

  Holder(@Nullable ClientShares shares, String user, String address, Connection connection) {
    this.shares = shares;
    this.user = user;
    this.address = address;
    this.connection = connection;
  }

  /**
   * Returns the holder of a call that has proved its user. The connection itself belongs to its
   * first user; that of a proxy has further ones. Called on the connection's loop.
   */
  public Holder as(String name) {
    if (shares == null || name.isEmpty() || name.equals(user)) {
      return this;
    }
    if (!user.isEmpty()) {
      return new Holder(shares, name, address, connection);
    }
    user = name;
    for (Resource resource : Resource.values()) {
      shares.of(resource).assignToUser(this);
    }
    return this;
  }

  /** Takes memory of an account. */
  public @Nullable Hold tryHold(MemoryAccount account, long bytes, Executor loop, Runnable evict) {
    return tryHold(account, bytes, Margin.NONE, loop, evict);
  }

  /** Takes one of a resource that is counted. */
  public @Nullable Hold tryHold(Resource resource, Executor loop, Runnable evict) {
    return shares == null
        ? () -> {}
        : shares.of(resource).tryHold(this, null, 1, Margin.NONE, loop, evict);
  }

  /** Takes memory for a call, for which some is left when all else is refused. */
  public @Nullable Hold tryHold(
      MemoryAccount account, long bytes, Margin margin, Executor loop, Runnable evict) {
    if (shares != null) {
      return shares.of(Resource.MEMORY).tryHold(this, account, bytes, margin, loop, evict);
    }
    AtomicLong heldBytes = new AtomicLong(bytes);
    return account.tryAcquire(bytes) ? () -> account.release(heldBytes.getAndSet(0)) : null;
  }

  String user() {
    return user;
  }

  String address() {
    return address;
  }

  Connection connection() {
    return connection;
  }

  @Override
  public String toString() {
    String from = address.isEmpty() ? "a Unix socket" : address + " (port " + connection.port + ")";
    return user.isEmpty() ? from : "the user " + user + " at " + from;
  }
}
