package io.mooring.registry.web;

import io.mooring.service.call.CallContext;

/** A request to a route of a {@link JsonApi}, with its arguments. */
public record ApiCall(Exchange exchange, Arguments arguments) {

  /** Returns the caller's token and deadline, for the services and the access control. */
  public CallContext context() {
    return exchange.context();
  }
}
