/**
 * Detects corruption in a store. Start with {@link io.mooring.verify.StoreVerifier}, the only
 * verifier. It is used at startup, for backups, for received Raft snapshots and by the {@link
 * io.mooring.verify.Scrubber}, always on threads that may block. Nothing in this package modifies a
 * store or decides how to react to corruption.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.verify;

import org.jspecify.annotations.NullMarked;
