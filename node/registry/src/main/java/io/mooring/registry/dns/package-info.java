/**
 * An authoritative DNS server for the services in the catalog.
 *
 * <p>Start with {@link io.mooring.registry.dns.DnsServer}, which owns the sockets and one thread.
 * On that thread, {@code UdpHandler} and {@code TcpHandler} parse each message into a {@code Query}
 * and pass it to the {@code Responder}, which resolves the name in the {@code Zone} and writes the
 * response with a {@code ResponseWriter}. Nothing here contacts Raft or another server.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.dns;

import org.jspecify.annotations.NullMarked;
