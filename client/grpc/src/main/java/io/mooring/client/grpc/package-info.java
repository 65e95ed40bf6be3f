/**
 * A grpc-java name resolver for targets of the form {@code mooring:///service}. Start with {@link
 * io.mooring.client.grpc.MooringNameResolverProvider}.
 */
@NullMarked
package io.mooring.client.grpc;

import org.jspecify.annotations.NullMarked;
