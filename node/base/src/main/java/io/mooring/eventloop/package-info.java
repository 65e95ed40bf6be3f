/**
 * Event loops: their tasks and timers, the bounded mailboxes between them, and replies that return
 * in batches.
 *
 * <p>A loop is an event loop of Vert.x, or a thread that may block. Some other packages have
 * threads of their own, such as the readers; docs/internals/architecture.md lists them all. This
 * package never knows what its tasks do.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.eventloop;

import org.jspecify.annotations.NullMarked;
