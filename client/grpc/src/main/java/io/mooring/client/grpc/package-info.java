/** A grpc-java name resolver for targets of the form {@code mooring:///service}. */
@NullMarked
package io.mooring.client.grpc;

import org.jspecify.annotations.NullMarked;
