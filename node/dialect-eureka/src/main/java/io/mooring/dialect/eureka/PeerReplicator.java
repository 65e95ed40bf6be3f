package io.mooring.dialect.eureka;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.RegistryAccess.NamedInstance;
import io.mooring.dialect.eureka.PeerQueue.Item;
import io.mooring.registry.leader.LeaderTask;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates a namespace's instances to one Eureka server while this member is responsible for the
 * task.
 *
 * <p><b>Contract.</b> Once the server responds, it eventually has the latest state of every
 * instance that did not come from a peer, and keeps it as long as Mooring does. Changes are sent
 * immediately. If the server was unreachable, or another member failed to send a change, the next
 * round repairs it. {@link PeerQueue} decides what each batch contains. Between a start and the
 * next stop, at most one batch is in flight at a time, so the server sees an instance's changes in
 * order.
 *
 * <pre>
 *   state         event                      next state    action
 *   STANDING_BY   start                      IDLE          uses a new queue
 *   IDLE          a change or a tick, with   SENDING       posts a batch
 *                 items in the queue
 *   SENDING       the server responds        IDLE          continues with the next batch
 *   SENDING       the batch fails            BACKING_OFF   requeues its items, logs a warning
 *   BACKING_OFF   a tick                     RETRYING      posts a batch; changes only queue up
 *   RETRYING      the server responds        IDLE          logs the recovery, continues
 *   RETRYING      the batch fails            BACKING_OFF   requeues its items
 *   any           stop                       STANDING_BY   ignores the batch in flight
 * </pre>
 *
 * <p>Confined to its event loop.
 */
final class PeerReplicator implements LeaderTask.Job {

  private static final Logger LOG = LoggerFactory.getLogger(PeerReplicator.class);

  static final long TICK_NS = TimeUnit.SECONDS.toNanos(1);

  /** A Eureka server. */
  interface Server {
    /** Returns the server's name for log messages. */
    String name();

    /** Posts a batch and returns the result of each item. Must complete in bounded time. */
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
  private final Function<NamedInstance, JsonObject> documents;

  private State state = State.STANDING_BY;

  /** Incremented on every start and stop, so that the results of earlier batches can be ignored. */
  private int generation;

  private PeerQueue queue;

  /** The view up to which changes have been queued. */
  private CatalogueView view = CatalogueView.NOT_LOADED;

  /**
   * Creates a replicator in standby. The owner must call {@link #onCatalogueChanged} when the
   * cursor has new changes.
   */
  PeerReplicator(
      Namespace namespace,
      CatalogueCursor cursor,
      Server server,
      LongSupplier unixMs,
      Function<NamedInstance, JsonObject> documents) {
    this.documents = documents;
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
    cursor.rewind(); // the previously responsible member may not have sent everything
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

  /**
   * Completes without waiting for the batch, because rounds and changes must keep queuing while one
   * is in flight.
   */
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

  void onCatalogueChanged() {
    if (state == State.STANDING_BY) {
      return;
    }
    view = cursor.deliver(queue);
    if (state == State.IDLE) {
      send(State.SENDING);
    }
  }

  private void send(State inFlightState) {
    List<Item> batch = queue.takeBatch(view);
    if (batch.isEmpty()) {
      return;
    }
    state = inFlightState;
    int generationAtSend = generation;
    server
        .post(new JsonArray(batch.stream().map(item -> item.toJson(documents)).toList()))
        .onComplete(done -> {
          if (generationAtSend != generation) {
            return;
          }
          if (done.succeeded()) {
            onBatchSucceeded(batch, done.result());
          } else {
            onBatchFailed(batch, done.cause());
          }
        });
  }

  private void onBatchSucceeded(List<Item> batch, JsonArray results) {
    if (state == State.RETRYING) {
      LOG.info("replication to Eureka server {} has resumed", server.name());
    }
    state = State.IDLE;
    view = cursor.deliver(queue);
    queue.onBatchSucceeded(batch, results, view);
    send(State.SENDING);
  }

  private void onBatchFailed(List<Item> batch, Throwable cause) {
    if (state == State.SENDING) {
      LOG.warn("cannot replicate to Eureka server {}: {}", server.name(), cause.toString());
    }
    state = State.BACKING_OFF;
    queue.onBatchFailed(batch);
  }
}
