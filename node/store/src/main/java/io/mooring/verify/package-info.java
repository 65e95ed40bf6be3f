/**
 * Finds damage in a store. {@link io.mooring.verify.StoreVerifier} is the only verifier: a start, a
 * backup, a received snapshot and the {@link io.mooring.verify.Scrubber} all run it, on threads
 * that may block. Nothing here changes a store, or decides what follows from damage.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.verify;

import org.jspecify.annotations.NullMarked;
