/**
 * The registry's interface to the store: named reads, conditional writes, and the shared
 * read-compare-write retry loop. Start with {@link io.mooring.catalogue.store.Transactions}. Each
 * request goes through the KV service with the credentials of a {@link
 * io.mooring.catalogue.store.Requester}, so it is subject to the same checks as a client request.
 *
 * <p>The package runs on the caller's event loop, and never blocks.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.catalogue.store;

import org.jspecify.annotations.NullMarked;
