/**
 * The streams of HTTP/2 connections from clients (RFC 9113). Netty parses the frames and
 * decompresses the headers; this package keeps the streams and their flow-control windows, and
 * writes all frames of a turn into one buffer.
 *
 * <pre>
 * socket - TLS - {@link ServerConnection} - {@code StreamRelay} - Vert.x: pages, JSON gateway
 *                        |
 *                  {@link ServerStream}: gRPC
 * </pre>
 *
 * <p>The streams of Netty and Vert.x would do the same, with a promise and several buffers for each
 * frame. That would be most of the processor time of a small call.
 *
 * <p>Everything here is confined to the event loop of its connection, and knows nothing of gRPC.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.http2;

import org.jspecify.annotations.NullMarked;
