/**
 * The LMDB engine, named {@code lmdb}: an {@link io.mooring.api.storage.ordered.OrderedStore} over
 * one LMDB environment.
 *
 * <p>The package owns the environment and its read transactions. It hides LMDB's limits from the
 * engine: keys of at most 511 bytes, one write transaction, a fixed number of readers, and native
 * crashes after close. It has no thread of its own. Every commit is synced by LMDB; the flags that
 * would skip the sync are never set.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.storage.lmdb;

import org.jspecify.annotations.NullMarked;
