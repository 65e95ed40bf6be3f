/**
 * HTTP/2 streams for client connections (RFC 9113). Netty parses the frames and decompresses the
 * headers. This package manages the streams and their flow-control windows, and writes all frames
 * from one event loop task to a single buffer. Start with {@link ServerConnection}.
 *
 * <pre>
 * socket - TLS - {@link ServerConnection} - {@code StreamRelay} - Vert.x: pages, JSON gateway
 *                        |
 *                  {@link ServerStream}: gRPC
 * </pre>
 *
 * <p>Netty's and Vert.x's own streams allocate a promise and several buffers per frame, which would
 * account for most of a small call's CPU time.
 *
 * <p>Everything here is confined to its connection's event loop, and is independent of gRPC.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.http2;

import org.jspecify.annotations.NullMarked;
