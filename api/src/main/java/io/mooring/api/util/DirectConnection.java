package io.mooring.api.util;

/**
 * How a client knows that its HTTP/2 connection ends at a member, and not at a proxy.
 *
 * <p>A member resets a stream with REFUSED_STREAM only before it has read the request. HAProxy in
 * HTTP mode also does so after it has forwarded the request and lost the response.
 */
public final class DirectConnection {

  /**
   * The HTTP/2 setting that a member sends with the value 1. Settings apply to a single hop, so no
   * proxy forwards it, and other clients ignore it.
   */
  public static final int SETTING = 0xf06d;

  private DirectConnection() {}
}
