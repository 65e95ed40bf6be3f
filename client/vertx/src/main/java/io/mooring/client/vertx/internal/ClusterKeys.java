package io.mooring.client.vertx.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.spi.cluster.RegistrationInfo;
import java.net.URLDecoder;
import java.net.URLEncoder;

/**
 * The key layout of one Vert.x cluster. Names are URL-encoded, so one name's keys never fall under
 * another's prefix. Nodes and consumers share a prefix, so that a single watch sees changes to both
 * in order.
 */
public record ClusterKeys(String prefix) {
  String livePrefix() {
    return prefix + "live/";
  }

  String nodesPrefix() {
    return livePrefix() + "nodes/";
  }

  /**
   * Returns a node's key. Its value is the node's {@code NodeInfo}, or empty until its event bus is
   * listening.
   */
  public String node(String id) {
    return nodesPrefix() + id;
  }

  String consumersPrefix() {
    return livePrefix() + "consumers/";
  }

  String consumersPrefix(String address) {
    return consumersPrefix() + escape(address) + "/";
  }

  /** Returns a consumer's key, whose value is empty. */
  public String consumer(String address, RegistrationInfo info) {
    return consumersPrefix(address) + escape(info.nodeId()) + "/" + info.seq();
  }

  record Consumer(String address, RegistrationInfo info) {}

  /** The inverse of {@link #consumer}; throws {@link IllegalArgumentException} for other keys. */
  Consumer parseConsumer(String key) {
    String[] parts = key.substring(consumersPrefix().length()).split("/", -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException("expected address/node/number");
    }
    return new Consumer(
        URLDecoder.decode(parts[0], UTF_8),
        new RegistrationInfo(URLDecoder.decode(parts[1], UTF_8), Long.parseLong(parts[2]), false));
  }

  public String map(String name) {
    return prefix + "maps/" + escape(name) + "/";
  }

  public String syncMap(String name) {
    return prefix + "sync/" + escape(name) + "/";
  }

  public String counter(String name) {
    return prefix + "counters/" + escape(name);
  }

  public String lock(String name) {
    return prefix + "locks/" + escape(name);
  }

  private static String escape(String name) {
    return URLEncoder.encode(name, UTF_8);
  }
}
