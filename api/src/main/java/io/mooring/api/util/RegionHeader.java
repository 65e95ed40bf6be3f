package io.mooring.api.util;

/**
 * How a client learns the region of the member or read replica that serves it.
 *
 * <p>The client adds this header to any gRPC request, and a server that has a region names it in
 * the same header of the response. This needs no additional request, permission or leader, passes
 * through HTTP/2 proxies, and adds nothing to the responses of clients that do not ask.
 */
public final class RegionHeader {

  /** The header's name. */
  public static final String NAME = "mooring-region";

  /** The header's value in a request. */
  public static final String QUERY = "?";

  private RegionHeader() {}
}
