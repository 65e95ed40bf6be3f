/**
 * Lets the member act as a client of its own services, and builds the lock and election recipe on
 * that. Start with {@link io.mooring.service.local.LocalClient}; the recipe is in {@link
 * io.mooring.service.local.KeyQueue}.
 *
 * <p>Each client event loop has its own instances. Every request passes the same checks as a remote
 * client's.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.local;

import org.jspecify.annotations.NullMarked;
