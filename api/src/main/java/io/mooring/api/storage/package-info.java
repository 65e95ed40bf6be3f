/**
 * The storage SPI: the interface between the state machine and a multi-version storage engine.
 * Start with {@link io.mooring.api.storage.MvccEngine}, then {@link
 * io.mooring.api.storage.EngineProvider}.
 *
 * <p>The package defines engines, write batches, snapshots and cursors, and the values they
 * exchange. A single apply thread writes, and any number of threads read snapshots. Nothing here
 * depends on protobuf, Vert.x or a specific engine: to an engine, a key's value is an opaque
 * payload with a few numeric fields.
 */
@NullMarked
package io.mooring.api.storage;

import org.jspecify.annotations.NullMarked;
