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
 * <p>A burst of writes is also flushed after one idle second. Keys are cached in a block cache, and
 * {@code history} in the page cache. All of {@code history} is compressed, as is the last level of
 * {@code latest}, which holds most of its data.
 *
 * <p>Missing or truncated files are rejected before RocksDB can delete table files: a directory
 * with data is never reinitialized, {@code ManifestMark} records the manifest's length, and {@code
 * TableFileCheck} checks each table file's size. The manifest is replaced by a rename instead of
 * being appended to, because a record torn by a power loss would look like corruption. A {@code
 * Corruption} status counts as corruption on open or read; on a write, flush or compaction, it
 * counts only if it names a table file ({@code RocksErrors}).
 *
 * <p>This package is internal and is not a supported API.
 */
@NullMarked
package io.mooring.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
