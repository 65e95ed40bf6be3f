/**
 * Reads the whole store in the form in which etcd would have stored it. This serves HashKV, which
 * returns the same value as etcd for the same history, and backups, which etcd can open. Start with
 * {@link io.mooring.backup.StoreScans}.
 *
 * <p>The main difference from etcd is the order. etcd keeps all versions in revision order, whereas
 * the engines list the versions that survived a compaction in key order, so {@link
 * io.mooring.backup.RevisionSorter} has to sort those. All reads run on reader threads, in short
 * slices.
 *
 * <p>{@link io.mooring.backup.DatabaseLoader} does the reverse, and loads an etcd or Mooring backup
 * into a new engine of any kind. The {@code backup.bolt} package implements the file format, and
 * this package implements the schema that etcd stores in it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.backup;

import org.jspecify.annotations.NullMarked;
