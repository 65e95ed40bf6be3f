package io.mooring.client.vertx.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.vertx.core.spi.cluster.RegistrationInfo;
import java.net.URLDecoder;
import java.net.URLEncoder;

/**
 * The key layout of one Vert.x cluster. Names are URL-encoded, so one name's keys never fall under
 * another's prefix. Nodes and consumers share a prefix, so that a single watch sees changes to both
 * in order. Local consumers and reply addresses are not stored.
 *
 * <pre>
 *   key under the prefix           value                       lease
 *   live/nodes/NODE                the event bus's address     the node's
 *   live/consumers/ADDRESS/NODE/N  empty                       the node's
 *   locks/NAME/...                 one key per holder or       one for all of the node's locks
 *                                  waiting node
 *   maps/NAME/KEY                  a deadline and the value    only with a TTL; shared by entries
 *                                                              that expire together
 *   counters/NAME                  a decimal number            none
 *   sync/NAME/KEY                  each node's verticles, for  none
 *                                  high availability
 * </pre>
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
