/**
 * A member's durable Raft log: checksummed segment files, one fsync per group of entries, and
 * repair of a tail that was torn by a crash. Writes run on the log thread, while a separate thread
 * preallocates and deletes segments. This package never interprets an entry's data. Start with
 * {@link SegmentLog}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.log;

import org.jspecify.annotations.NullMarked;
