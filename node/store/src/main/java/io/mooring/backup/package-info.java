/**
 * Reads the whole store as etcd would have stored it: for HashKV, whose value is the same as etcd's
 * for the same history, and for backups that etcd can open.
 *
 * <p>The main difference between the two is the order. etcd keeps all versions by revision, while
 * the engines list what is left from before a compaction by key; {@link
 * io.mooring.backup.RevisionSorter} brings it into order. All reading happens on reader threads, in
 * short slices.
 *
 * <p>It also loads such a backup, of etcd or Mooring, into a new engine of any kind. The package
 * {@code backup.bolt} knows the format of the file, this one what etcd keeps in it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.backup;

import org.jspecify.annotations.NullMarked;
