/**
 * Checks the recorded calls of clients against the guarantees of the store: one order of all
 * operations explains every answer and respects real time, and revisions, watches and leases keep
 * their guarantees.
 *
 * <p>The package is plain, single-threaded Java over recorded values and depends on neither servers
 * nor protocols. A history consists of {@link io.mooring.check.Operation}s, and the committed log
 * of {@link io.mooring.check.Change}s. Every check adds the number of things that it checked and
 * the problems that it found to a {@link io.mooring.check.Report}.
 *
 * <p>There are two kinds of objects. A <b>register</b> is one key that is put, read, deleted and
 * compare-and-set by its mod revision. A <b>list</b> is a prefix: each append puts a new key under
 * it, and a read returns all keys under it in order of mod revision. No value is written twice, so
 * each value in an answer identifies the operation that wrote it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.check;

import org.jspecify.annotations.NullMarked;
