/**
 * The client's implementation, which works with etcd's protobuf messages. Start with {@link
 * io.mooring.client.internal.Transport}.
 *
 * <p>All of a client's state is confined to one event loop ({@link
 * io.mooring.client.internal.ClientLoop}). Application code never runs there; it runs on the {@link
 * io.mooring.client.internal.CallbackPool}.
 *
 * <p>Internal: not a supported API, and may change in any release.
 */
@NullMarked
package io.mooring.client.internal;

import org.jspecify.annotations.NullMarked;
