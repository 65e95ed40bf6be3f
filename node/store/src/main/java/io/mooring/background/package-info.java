/**
 * Periodic tasks of a member. A leader compacts automatically and compares the states of the
 * members; every member breaks expired pins, reports the state of the cluster, and notices its own
 * removal. Everything runs on the background loop, on its monotonic clock, and never changes
 * replicated state except by proposals.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.background;

import org.jspecify.annotations.NullMarked;
