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
 * Tickets for the download of a backup. A browser writes a response straight to its disk only if it
 * follows a link, which carries no header. A token in the link would stay in the browser's history
 * and in the logs of proxies; a ticket is good for one request within seconds. Any thread.
 */
final class BackupTickets {

  private static final long LIFETIME_NS = TimeUnit.SECONDS.toNanos(30);
  private static final int MAX_TICKETS = 64;

  private record Ticket(Credentials credentials, long issuedNs) {}

  private final SecureRandom random = new SecureRandom();
  private final Map<String, Ticket> tickets = new ConcurrentHashMap<>();

  /** Returns a ticket that stands for the credentials. */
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

  /** Returns the credentials of a ticket; null if it is unknown, used or expired. */
  @Nullable Credentials redeem(String name, long nowNs) {
    expire(nowNs);
    Ticket ticket = tickets.remove(name);
    return ticket == null ? null : ticket.credentials;
  }

  private void expire(long nowNs) {
    tickets.values().removeIf(ticket -> nowNs - ticket.issuedNs > LIFETIME_NS);
  }
}
