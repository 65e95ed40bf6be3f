package io.mooring.it.registry.model;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.it.registry.model.Http.Reply;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Follows Eureka's deltas as Netflix's client does. Once a tick it applies a delta, and it fetches
 * the whole list only if the hash code differs, which merely counts the statuses.
 */
final class DeltaFollower {

  private static final int TIMEOUT_MS = 30_000;

  private final Faults faults;
  private final Route route;

  /** Members know such a client only by its address, so each has its own. */
  private final InetSocketAddress source;

  private final Map<String, JsonObject> copy = new HashMap<>();
  private int offlineTicks;

  DeltaFollower(Faults faults, int number, ClusterMember member) {
    this.faults = faults;
    this.route = new Route(faults, Door.EUREKA, member);
    this.source = new InetSocketAddress("127.0.0." + (2 + number), 0);
  }

  /** Loses its own network for some ticks. */
  void goOffline(int ticks) {
    offlineTicks = ticks;
  }

  void move() {
    route.moveOn();
  }

  /** Fetches, and returns the copy if a connected member has answered. */
  Optional<Listing> tick() {
    if (offlineTicks > 0) {
      offlineTicks--;
      return Optional.empty();
    }
    if (route.send(this::fetch).isEmpty() || !faults.isConnected(route.member())) {
      return Optional.empty();
    }
    return Optional.of(Listing.of(copy.values().stream().map(Door::ofEureka).toList()));
  }

  private Reply fetch(ClusterMember member) {
    if (!copy.isEmpty()) {
      Reply delta = get(member, "apps/delta");
      if (!delta.isSuccess()) {
        return delta;
      }
      apply(delta);
      if (delta.object().getJsonObject("applications").getString("apps__hashcode").equals(hash())) {
        return delta;
      }
    }
    Reply whole = get(member, "apps");
    if (whole.isSuccess()) {
      copy.clear();
      apply(whole);
    }
    return whole;
  }

  private void apply(Reply list) {
    for (JsonObject document : Door.eurekaDocuments(list)) {
      String id = document.getString("app") + "/" + document.getString("instanceId");
      if (document.getString("actionType").equals("DELETED")) {
        copy.remove(id);
      } else {
        copy.put(id, document);
      }
    }
  }

  private String hash() {
    Map<String, Integer> counts = new TreeMap<>();
    copy.values().forEach(document -> counts.merge(document.getString("status"), 1, Integer::sum));
    StringBuilder hash = new StringBuilder();
    counts.forEach((status, count) -> hash.append(status + "_" + count + "_"));
    return hash.toString();
  }

  /** Sends one request on a new connection from this client's source address. */
  private Reply get(ClusterMember member, String path) {
    URI url = member.eurekaUrl().resolve(path);
    try (Socket socket = new Socket()) {
      socket.bind(source);
      socket.connect(new InetSocketAddress(url.getHost(), url.getPort()), TIMEOUT_MS);
      socket.setSoTimeout(TIMEOUT_MS);
      socket
          .getOutputStream()
          .write(
              "GET %s HTTP/1.0\r\nHost: %s\r\nAccept: application/json\r\n\r\n"
                  .formatted(url.getPath(), url.getAuthority())
                  .getBytes(UTF_8));
      String response = new String(socket.getInputStream().readAllBytes(), UTF_8);
      String[] headAndBody = response.split("\r\n\r\n", 2);
      if (headAndBody.length < 2) {
        throw new IOException("the connection was closed");
      }
      return new Reply(Integer.parseInt(headAndBody[0].split(" ", 3)[1]), headAndBody[1], 0);
    } catch (IOException e) {
      return Reply.none(e);
    }
  }

  @Override
  public String toString() {
    return "the follower of deltas at " + route.member();
  }
}
