/**
 * The RocksDB engine: an ordered byte store over rocksdbjni. {@code api.storage.ordered} turns it
 * into a multi-version engine.
 *
 * <p>RocksDB writes no log of its own. A commit counts as durable only after a flush, which is
 * atomic across all column families, and the member's log has everything that is not flushed.
 *
 * <p>The package owns two background threads per store, besides those of RocksDB. It never touches
 * native memory after close: each native object has an owner here that counts its users.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
