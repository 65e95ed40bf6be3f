/**
 * Opens connections to members, for the peer network, discovery and the CLI commands. Start with
 * {@link Connector}.
 *
 * <p>The operating system resolves host names again for each new connection. The Vert.x resolver,
 * which has its own rules and caches, only ever sees IP addresses.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.dial;

import org.jspecify.annotations.NullMarked;
