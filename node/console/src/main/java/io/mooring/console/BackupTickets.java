package io.mooring.console;

import io.mooring.api.error.EtcdError;
import io.mooring.service.call.Credentials;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Issues single-use tickets for backup downloads. A browser streams a response straight to disk
 * only when it follows a link, and a link cannot carry headers. An auth token in the URL would end
 * up in the browser history and in proxy logs, whereas a ticket is valid for one request and
 * expires within seconds. Thread-safe.
 */
final class BackupTickets {

  private static final long LIFETIME_NS = TimeUnit.SECONDS.toNanos(30);
  private static final int MAX_TICKETS = 64;

  private record Ticket(Credentials credentials, long issuedNs) {}

  private final SecureRandom random = new SecureRandom();
  private final Map<String, Ticket> tickets = new ConcurrentHashMap<>();

  /** Returns a new ticket that can be redeemed for the credentials. */
  String issue(Credentials credentials, long nowNs) {
    expire(nowNs);
    if (tickets.size() >= MAX_TICKETS) {
      throw EtcdError.TOO_MANY_REQUESTS.exception();
    }
    byte[] secret = new byte[16];
    random.nextBytes(secret);
    String name = HexFormat.of().formatHex(secret);
    tickets.put(name, new Ticket(credentials, nowNs));
    return name;
  }

  /**
   * Consumes a ticket and returns its credentials, or null if it is unknown, already used or
   * expired.
   */
  @Nullable Credentials redeem(String name, long nowNs) {
    expire(nowNs);
    Ticket ticket = tickets.remove(name);
    return ticket == null ? null : ticket.credentials;
  }

  private void expire(long nowNs) {
    tickets.values().removeIf(ticket -> nowNs - ticket.issuedNs > LIFETIME_NS);
  }
}
