package io.mooring.it.dialect.consul;

import io.vertx.core.json.Json;

/**
 * A request for both servers. It may have placeholders, which each {@link Server} fills in: {@code
 * <session N>} for the id of the Nth session, {@code <index KEY>} for the {@code ModifyIndex} of a
 * key, and {@code <node>} for the name of the caller's node.
 *
 * @param target the path below {@code /v1/}, with its query
 */
record Call(String method, String target, String body) {

  static Call get(String target) {
    return new Call("GET", target, "");
  }

  static Call delete(String target) {
    return new Call("DELETE", target, "");
  }

  static Call put(String target) {
    return put(target, "");
  }

  /** The body is a text, which may have single quotes, or else a value for JSON. */
  static Call put(String target, Object body) {
    String text = body instanceof String sent ? sent.replace('\'', '"') : Json.encode(body);
    return new Call("PUT", target, text);
  }

  String path() {
    return target.replaceFirst("\\?.*", "");
  }

  boolean isRead() {
    return method.equals("GET");
  }

  @Override
  public String toString() {
    return (method + " " + target + " " + body).strip();
  }
}
