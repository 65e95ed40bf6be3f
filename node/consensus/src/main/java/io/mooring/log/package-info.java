/**
 * The durable log of one member: segment files with checksums, one sync for each group of entries,
 * and the repair of a tail that a crash has torn. It runs on the log thread; segments are prepared
 * and deleted on a thread of their own. It never interprets the data of an entry.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.log;

import org.jspecify.annotations.NullMarked;
