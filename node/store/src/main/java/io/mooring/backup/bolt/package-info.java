/**
 * Reads and writes bbolt database files, the format of etcd's backend. With it, backups move
 * between etcd and Mooring in both directions.
 *
 * <p>A database is a file of equal pages with buckets, and each bucket is a B+tree of sorted keys.
 * This package knows nothing of what etcd keeps in its buckets.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.backup.bolt;

import org.jspecify.annotations.NullMarked;
