/**
 * An authoritative DNS server for the services of the catalogue.
 *
 * <p>{@link io.mooring.registry.dns.DnsServer} owns one thread and the sockets. On that thread
 * {@code UdpHandler} and {@code TcpHandler} pass each message to the {@code Responder}, which
 * parses it as a {@code Query}, asks the {@code Zone} what the name stands for, and writes the
 * response with a {@code ResponseWriter}. Nothing here asks Raft or another server.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.dns;

import org.jspecify.annotations.NullMarked;
