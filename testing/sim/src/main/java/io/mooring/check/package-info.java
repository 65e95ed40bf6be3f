/**
 * Checks recorded client histories against the store's guarantees: the operations must be
 * linearizable, and revisions, watches and leases must behave as promised. Start with {@link
 * io.mooring.check.HistoryChecker}, which runs all checks.
 *
 * <p>The package is plain single-threaded Java that works on recorded values, and depends on no
 * server or protocol. A history consists of {@link io.mooring.check.Operation}s, and the committed
 * log consists of {@link io.mooring.check.Change}s. Each check adds the number of items it examined
 * and any problems it found to a {@link io.mooring.check.Report}.
 *
 * <p>There are two kinds of objects. A <b>register</b> is a single key that supports put, get,
 * delete, and compare-and-set on its mod revision. A <b>list</b> is a prefix: each append puts a
 * new key under it, and a read returns all of its keys in mod revision order. No value is written
 * twice, so every value in a response identifies the operation that wrote it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.check;

import org.jspecify.annotations.NullMarked;
