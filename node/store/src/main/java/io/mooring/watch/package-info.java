/**
 * Watches: which watchers want an event, and how a lagging watcher catches up.
 *
 * <p>A hub and all its watchers are confined to one client loop; history is read on reader threads.
 * Events are never buffered for a watcher that cannot take them: it reads them from the engine
 * later.
 *
 * <p>This package never checks permissions, and never makes a write wait.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.watch;

import org.jspecify.annotations.NullMarked;
