package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.eureka.PeerQueue.Item;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates the instances of a namespace to one Eureka server, while this member is on duty.
 *
 * <p><b>Contract.</b> Once the server answers, it comes to have each instance that did not come
 * from a peer, in its latest state, and keeps it for as long as Mooring does. A change is sent at
 * once. A server that was away, or a change that another member did not send, is repaired by the
 * next round; {@link PeerQueue} decides what a batch contains. At most one batch of a term is under
 * way, so the server sees the changes of an instance in their order.
 *
 * <pre>
 *   state         event                      next state    and
 *   STANDING_BY   start                      IDLE          a new queue
 *   IDLE          a change or a tick, with   SENDING       posts a batch
 *                 items in the queue
 *   SENDING       the server answers         IDLE          goes on with the next batch
 *   SENDING       the batch fails            BACKING_OFF   queues its items again, and warns
 *   BACKING_OFF   a tick                     RETRYING      posts a batch; changes only queue up
 *   RETRYING      the server answers         IDLE          logs that, and goes on
 *   RETRYING      the batch fails            BACKING_OFF   queues its items again
 *   any           stop                       STANDING_BY   ignores the batch that is under way
 * </pre>
 *
 * <p>Confined to its loop.
 */
final class Peer implements LeaderTask.Duty {

  private static final Logger LOG = LoggerFactory.getLogger(Peer.class);

  static final long TICK_NS = TimeUnit.SECONDS.toNanos(1);

  /** An Eureka server. */
  interface Server {
    /** Returns what the log calls it. */
    String name();

    /** Posts the items of a batch, and returns their results. It ends in bounded time. */
    Future<JsonArray> post(JsonArray items);
  }

  enum State {
    STANDING_BY,
    IDLE,
    SENDING,
    BACKING_OFF,
    RETRYING
  }

  private final Namespace namespace;
  private final CatalogueCursor cursor;
  private final Server server;
  private final LongSupplier unixMs;

  private State state = State.STANDING_BY;

  /** Counts the starts and stops, by which a result of an earlier term is recognized. */
  private int generation;

  private PeerQueue queue;

  /** The view up to which the queue has the changes. */
  private CatalogueView view = CatalogueView.NOT_LOADED;

  /** Creates a peer that stands by. Its owner calls {@link #catalogueChanged} for the cursor. */
  Peer(Namespace namespace, CatalogueCursor cursor, Server server, LongSupplier unixMs) {
    this.namespace = namespace;
    this.cursor = cursor;
    this.server = server;
    this.unixMs = unixMs;
    this.queue = new PeerQueue(namespace);
    cursor.pause();
  }

  State state() {
    return state;
  }

  @Override
  public void start() {
    generation++;
    state = State.IDLE;
    cursor.rewind(); // the member that was on duty before may not have sent everything
    cursor.resume();
  }

  @Override
  public void stop() {
    generation++;
    state = State.STANDING_BY;
    cursor.pause();
    queue = new PeerQueue(namespace);
    view = CatalogueView.NOT_LOADED;
  }

  /** It completes at once, since rounds and changes must queue up while a batch is under way. */
  @Override
  public Future<?> tick() {
    view = cursor.deliver(queue);
    if (view.loaded()) {
      queue.beginRoundIfDue(view, unixMs.getAsLong());
    }
    if (state == State.IDLE) {
      send(State.SENDING);
    } else if (state == State.BACKING_OFF) {
      send(State.RETRYING);
    }
    return Future.succeededFuture();
  }

  void catalogueChanged() {
    if (state == State.STANDING_BY) {
      return;
    }
    view = cursor.deliver(queue);
    if (state == State.IDLE) {
      send(State.SENDING);
    }
  }

  private void send(State whileUnderWay) {
    List<Item> batch = queue.takeBatch(view);
    if (batch.isEmpty()) {
      return;
    }
    state = whileUnderWay;
    int sentIn = generation;
    server
        .post(new JsonArray(batch.stream().map(Item::toJson).toList()))
        .onComplete(
            done -> {
              if (sentIn != generation) {
                return;
              }
              if (done.succeeded()) {
                answered(batch, done.result());
              } else {
                failed(batch, done.cause());
              }
            });
  }

  private void answered(List<Item> batch, JsonArray results) {
    if (state == State.RETRYING) {
      LOG.info("replication to Eureka server {} has resumed", server.name());
    }
    state = State.IDLE;
    view = cursor.deliver(queue);
    queue.answered(batch, results, view);
    send(State.SENDING);
  }

  private void failed(List<Item> batch, Throwable cause) {
    if (state == State.SENDING) {
      LOG.warn("cannot replicate to Eureka server {}: {}", server.name(), cause.toString());
    }
    state = State.BACKING_OFF;
    queue.failed(batch);
  }
}
