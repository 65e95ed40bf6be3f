package io.mooring.registry.web;

import io.mooring.service.call.CallContext;
import io.vertx.ext.web.RoutingContext;

/**
 * A request to a route of a {@link WebApi}, from a caller who has what the route needs.
 *
 * @param context the caller's token and deadline, for the services and the access control
 * @param routing for a handler that writes the response itself
 */
public record ApiCall(CallContext context, Arguments arguments, RoutingContext routing) {}
