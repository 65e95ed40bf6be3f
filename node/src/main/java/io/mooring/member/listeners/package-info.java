/**
 * The addresses on which a member listens, and the HTTP servers of its peer URLs and metrics URLs.
 * Those of the client URLs are in {@code net.http}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.member.listeners;

import org.jspecify.annotations.NullMarked;
