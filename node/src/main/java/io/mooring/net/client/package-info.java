/**
 * A client of etcd's API, for this program's own commands and for the discovery of a new cluster.
 * Its calls block, so no event loop may use it.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.net.client;

import org.jspecify.annotations.NullMarked;
