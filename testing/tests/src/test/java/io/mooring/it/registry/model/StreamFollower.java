package io.mooring.it.registry.model;

import io.mooring.it.registry.model.Http.Reply;
import io.mooring.it.registry.model.Listing.Entry;
import io.mooring.it.registry.model.Listing.Status;
import io.mooring.testkit.ClusterMember;
import io.vertx.core.json.JsonObject;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Flow;

/**
 * Follows the JSON API's stream of changes, and resumes it as docs/reference/catalogue.md says. It
 * also shows each change to the model, which thus sees a status that has not lasted until a check.
 */
final class StreamFollower implements Follower {

  private final Faults faults;
  private final Model model;
  private final Map<Integer, Entry> copy = new HashMap<>();
  private ClusterMember member;
  private Lines lines;
  private CompletableFuture<?> response;
  private boolean listed;

  /** The revision and the cluster of the last list or progress, as parameters. */
  private String position;

  StreamFollower(Faults faults, Model model, ClusterMember member) {
    this.faults = faults;
    this.model = model;
    this.member = member;
    list();
    open();
  }

  private void list() {
    Reply reply = Http.api(member).send("GET instances?limit=1000");
    if (!reply.isSuccess()) {
      throw Breach.ifLasting("G5", "%s serves no list: %s", member, reply);
    }
    JsonObject list = reply.object();
    copy.clear();
    Http.objects(list.getJsonArray("instances")).stream()
        .map(Door::ofApi)
        .forEach(entry -> copy.put(entry.port(), entry));
    position = positionOf(list);
    listed = true;
  }

  private static String positionOf(JsonObject answer) {
    return "revision=" + answer.getLong("revision") + "&cluster=" + answer.getString("cluster");
  }

  private void open() {
    lines = new Lines();
    HttpRequest request = Http.api(member).request("GET watch?" + position, "").build();
    response = Http.CLIENT.sendAsync(request, BodyHandlers.fromLineSubscriber(lines));
  }

  @Override
  public void check(Listing truth) {
    boolean ended = response.isDone();
    while (listed && !lines.received.isEmpty()) {
      take(new JsonObject(lines.received.remove()));
    }
    if (!faults.isConnected(member)) {
      if (ended) {
        move();
      }
      return;
    }
    if (!listed) {
      close();
      list();
      open();
    } else if (ended) {
      move();
    }
    Follower.compare("the stream of " + member, Listing.of(copy.values()), truth);
  }

  private void take(JsonObject line) {
    switch (line.getString("type", "error")) {
      case "arrived", "changed" -> {
        Entry entry = Door.ofApi(line.getJsonObject("instance"));
        model.checkPassing(entry);
        copy.put(entry.port(), entry);
      }
      case "left" -> {
        Entry entry = Door.ofApi(line.getJsonObject("instance"));
        model.checkPassing(entry.with(Status.ABSENT));
        copy.remove(entry.port());
      }
      case "progress" -> position = positionOf(line);
      case "reset" -> listed = false;
      default -> {} // after an error the stream ends
    }
  }

  @Override
  public void move() {
    close();
    member = faults.after(member, Door.JSON_API);
    open();
  }

  @Override
  public void close() {
    response.cancel(true);
  }

  /** Collects the lines of one response, on the threads of the HTTP client. */
  private static final class Lines implements Flow.Subscriber<String> {
    final Queue<String> received = new ConcurrentLinkedQueue<>();

    @Override
    public void onSubscribe(Flow.Subscription subscription) {
      subscription.request(Long.MAX_VALUE);
    }

    @Override
    public void onNext(String line) {
      received.add(line);
    }

    @Override
    public void onError(Throwable cause) {
      // The response fails, too.
    }

    @Override
    public void onComplete() {
      // The response completes, too.
    }
  }
}
