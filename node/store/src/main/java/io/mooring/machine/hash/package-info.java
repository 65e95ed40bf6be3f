/**
 * A hash of the whole replicated state, by which members detect that they differ. It is updated
 * with each change, on the apply thread. It never needs a scan of the store, except in tests.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.machine.hash;

import org.jspecify.annotations.NullMarked;
