/**
 * The clients that the benchmark shares with a server's warm-up and JVM training, together with
 * their pacing and sample data. They use as little CPU time as possible, because they compete with
 * the server for it. Start with {@link GrpcConnection}, which writes HTTP/2 frames directly into
 * one buffer per connection. It is confined to one event loop, where all of its methods and
 * callbacks run.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.loadclient;

import org.jspecify.annotations.NullMarked;
