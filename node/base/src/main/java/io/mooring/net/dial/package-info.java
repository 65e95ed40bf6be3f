/**
 * Opens connections to members, for the peer network, discovery and the commands alike.
 *
 * <p>A host name means what the operating system says at each new connection. The resolver of
 * Vert.x, which has rules and caches of its own, sees only IP addresses.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.dial;

import org.jspecify.annotations.NullMarked;
