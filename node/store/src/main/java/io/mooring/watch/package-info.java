/**
 * Watches: matches events to watchers, and catches up watchers that lag. Start with {@link
 * io.mooring.watch.WatchHub}.
 *
 * <p>A hub and all its watchers are confined to one client event loop, and history is read on
 * reader threads. Events are never buffered for a watcher that cannot accept them. Instead, it
 * reads them from the engine later.
 *
 * <p>This package never checks permissions, and never delays a write.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.watch;

import org.jspecify.annotations.NullMarked;
