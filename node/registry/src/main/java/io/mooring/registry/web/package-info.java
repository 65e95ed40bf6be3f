/**
 * The HTTP infrastructure that the catalog API, the console and the compatibility APIs share: the
 * route table, the request pipeline, and the memory budget for requests. Start with {@link
 * io.mooring.registry.web.HttpPipeline}.
 *
 * <p>Each client event loop has its own instances, except for the budget. This package defines no
 * routes, and does not serve etcd's JSON gateway.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.registry.web;

import org.jspecify.annotations.NullMarked;
