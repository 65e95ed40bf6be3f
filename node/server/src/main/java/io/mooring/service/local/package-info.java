/**
 * The member as a client of its own services, and the recipe for locks and elections on top of
 * that.
 *
 * <p>Each client loop has its own instances. Every request passes the same checks as that of a
 * remote client.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.local;

import org.jspecify.annotations.NullMarked;
