/**
 * Event loops, their tasks and timers, the bounded mailboxes between them, and batched replies.
 * Start with {@link Loop}. The package also divides resources fairly among clients ({@link
 * ClientShares}).
 *
 * <p>A {@link Loop} is either a Vert.x event loop or a thread that may block. Some other packages
 * have their own threads, such as the reader threads; docs/internals/architecture.md lists them
 * all. This package does not know what its tasks do.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.eventloop;

import org.jspecify.annotations.NullMarked;
