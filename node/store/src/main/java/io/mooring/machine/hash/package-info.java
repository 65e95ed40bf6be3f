/**
 * A hash of the whole replicated state, which members compare to detect divergence. The apply
 * thread updates it incrementally with each change, so maintaining it never requires a scan of the
 * store. Start with {@link io.mooring.machine.hash.StateHash}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.hash;

import org.jspecify.annotations.NullMarked;
