/**
 * A call as a service sees it, regardless of protocol: its deadline and credentials, its request
 * and response streams, and the check of what the caller may read. Start with {@link
 * io.mooring.service.call.CallContext} and {@link io.mooring.service.call.AccessControl}.
 *
 * <p>A call stays on its client event loop. This package does not depend on any particular service.
 *
 * <p>Internal: not a supported API.
 */
@NullMarked
package io.mooring.service.call;

import org.jspecify.annotations.NullMarked;
