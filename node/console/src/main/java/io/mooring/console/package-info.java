/**
 * The server side of the web console at {@code /console/}: its static files, and the routes that
 * only its pages use.
 *
 * <p>Start with {@link io.mooring.console.Console}, which adds both to the router of a client event
 * loop. The pages are ES modules in this package's resources, and run in the browser without a
 * build step. They use the JSON gateway for anything that an etcd RPC can do. The console's own
 * routes access the member's state through {@link io.mooring.service.call.AccessControl}, just as
 * an RPC does.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.console;

import org.jspecify.annotations.NullMarked;
