/**
 * A member's listen addresses, and the HTTP servers for its peer and metrics URLs. Start with
 * {@link io.mooring.member.listeners.InternalListeners}. The servers for client URLs are in {@code
 * net.http}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.listeners;

import org.jspecify.annotations.NullMarked;
