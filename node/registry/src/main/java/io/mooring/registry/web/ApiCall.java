package io.mooring.registry.web;

import io.mooring.service.call.CallContext;

/** A request to a {@link JsonApi} route, with its parsed arguments. */
public record ApiCall(Exchange exchange, Arguments arguments) {

  /**
   * Returns the caller's credentials and deadline, to pass to the services and to access control.
   */
  public CallContext context() {
    return exchange.context();
  }
}
