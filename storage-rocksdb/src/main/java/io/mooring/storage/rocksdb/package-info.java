/**
 * The RocksDB engine: an ordered byte store over rocksdbjni. {@code api.storage.ordered} turns it
 * into a multi-version engine.
 *
 * <p>RocksDB's own write-ahead log is written but never synced. It makes a restart after a killed
 * process fast; a system crash may lose its end. A commit counts as durable only after a flush,
 * which is atomic across all column families, and the member's log has everything that is not
 * flushed.
 *
 * <p>The package owns two background threads per store, besides those of RocksDB. It never touches
 * native memory after close: each native object has an owner here that counts its users.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
