/**
 * Reads and writes bbolt database files, the format of etcd's backend, so that backups can move
 * between etcd and Mooring in both directions. Start with {@link io.mooring.backup.bolt.BoltReader}
 * or {@link io.mooring.backup.bolt.BoltWriter}.
 *
 * <p>A database is a file of fixed-size pages that contains buckets, each of which is a B+tree of
 * sorted keys. This package knows nothing about what etcd stores in the buckets.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.backup.bolt;

import org.jspecify.annotations.NullMarked;
