/**
 * A gRPC client that costs the load generator as little CPU as possible: HTTP/2 frames written by
 * hand into one buffer for each connection. Each connection belongs to one event loop, and all of
 * its methods and callbacks run there.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.client;

import org.jspecify.annotations.NullMarked;
