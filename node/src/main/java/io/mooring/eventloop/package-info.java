/**
 * Event loops: their tasks and timers, the bounded mailboxes between them, and replies that return
 * in batches.
 *
 * <p>Everything else in the project runs on a loop; only this package and the log own threads or
 * use locks.
 *
 * <p>It never knows what its tasks do.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.eventloop;

import org.jspecify.annotations.NullMarked;
