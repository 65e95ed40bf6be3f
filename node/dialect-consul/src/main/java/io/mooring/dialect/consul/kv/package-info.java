/**
 * The {@code kv} and {@code txn} routes. Start with {@code ConsulKeys}, which describes the key
 * layout of both KV entries and sessions, and then read {@code KvRoutes}. {@code DirectWriteMarker}
 * is a background task that runs on one member of the cluster.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.dialect.consul.kv;

import org.jspecify.annotations.NullMarked;
