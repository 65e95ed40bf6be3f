package io.mooring.loadclient;

import io.vertx.core.http.HttpMethod;

/**
 * An HTTP request to a loopback port.
 *
 * @param json the body; may be empty
 */
public record HttpCall(HttpMethod method, int port, String path, String json) {

  /** Encodes the request for {@link Http1Connections}. */
  public byte[] encode() {
    return Http1Connections.request(method.name(), path, json);
  }
}
