/**
 * The load: which requests are sent, when, and what their replies must say. Each {@link
 * io.mooring.bench.load.Worker} belongs to one event loop and measures there without locks.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.bench.load;

import org.jspecify.annotations.NullMarked;
