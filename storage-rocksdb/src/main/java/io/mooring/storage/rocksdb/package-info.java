/**
 * The {@code rocksdb} engine: an ordered byte store on rocksdbjni, which {@code
 * api.storage.ordered} turns into an MVCC engine. Start with {@code RocksStore}.
 *
 * <p>RocksDB's write-ahead log is disabled. A commit counts as durable only after a flush, which is
 * atomic across all column families. The member's Raft log contains everything that has not been
 * flushed.
 *
 * <p>This package runs two permanent background threads per store, in addition to RocksDB's own. It
 * never touches native memory after close, because every native object has an owner that counts its
 * users.
 *
 * <p>This package is internal and is not a supported API.
 */
@NullMarked
package io.mooring.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
