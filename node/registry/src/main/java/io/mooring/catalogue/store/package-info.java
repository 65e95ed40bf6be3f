/**
 * The store as the registry uses it: named reads, conditional writes, and the one retry of a read,
 * a comparison and a write. Each request passes the KV service with the credentials of a {@link
 * io.mooring.catalogue.store.Requester}, so it meets the same checks as that of a client.
 *
 * <p>It runs on the loop of its caller, and never blocks.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue.store;

import org.jspecify.annotations.NullMarked;
