/**
 * The console at {@code /console/}: its files, and the routes that only its pages use.
 *
 * <p>{@link io.mooring.console.Console} adds both to the router of a client loop. The pages are ES
 * modules in the resources of this package, and run in the browser as they are written. What an RPC
 * of etcd can do, they do through the JSON gateway. The other routes take the same way to the state
 * as an RPC, through {@link io.mooring.service.call.AccessControl}.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.console;

import org.jspecify.annotations.NullMarked;
