/**
 * The client's machinery, in terms of etcd's messages. Not an API: any release may change it.
 *
 * <p>One event loop ({@link io.mooring.client.internal.Loop}) owns all state of a client. Code of
 * the application never runs there, but on {@link io.mooring.client.internal.CallbackPool}.
 */
@NullMarked
package io.mooring.client.internal;

import org.jspecify.annotations.NullMarked;
