package io.mooring.registry.api;

import io.mooring.api.error.WireError;
import io.mooring.base.Check;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.InstanceFilter;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.Subscriptions;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.CatalogueService.AuthorizedCaller;
import io.mooring.eventloop.CoalescingTask;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.registry.web.Arguments;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One streaming response to {@code GET watch}. It keeps only a {@link CatalogueCursor}, so a client
 * that stops reading costs no memory. Confined to its client event loop.
 */
final class ChangeStream {

  /**
   * The interval between progress events, which keep proxies from closing an idle stream and let
   * clients detect a dead member.
   */
  private static final long PROGRESS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

  // The limits of one batch. Other calls on the event loop run between batches.
  private static final int MAX_BATCH_CHANGES = 1_000;
  private static final int MAX_BATCH_BYTES = 32 << 10;

  private final Loop loop;
  private final CallContext context;
  private final CoalescingTask nextBatch;
  private final CatalogueService catalogueService;
  private final HttpServerResponse response;
  private final Arguments arguments;
  private final @Nullable String service;
  private final Namespace namespace;
  private final long requestedRevision;
  private final long requestedCluster;

  private final Subscriptions subscriptions;
  private Subscriptions.@Nullable Subscription subscription;
  private AuthorizedCaller reader;

  /**
   * The client's starting revision if that is ahead of the catalog's last change, and otherwise 0.
   * Changes up to this revision are not sent.
   */
  private long skipUpToRevision;

  private boolean progressDue;
  private boolean checkingCredentials;
  private boolean closed;
  private Loop.@Nullable Timer progressTimer;

  /** Validates the arguments. Nothing is written until {@link #start}. */
  ChangeStream(
      CallContext context,
      Subscriptions subscriptions,
      CatalogueService catalogueService,
      AuthorizedCaller reader,
      Arguments arguments,
      HttpServerResponse response) {
    this.loop = context.loop();
    this.context = context;
    this.nextBatch = CoalescingTask.soon(loop, this::sendBatch);
    this.subscriptions = subscriptions;
    this.catalogueService = catalogueService;
    this.reader = reader;
    this.arguments = arguments;
    this.response = response;
    this.service = arguments.optional("service");
    this.namespace = arguments.namespace();
    this.requestedRevision = arguments.number("revision", 0, Long.MAX_VALUE, -1);
    this.requestedCluster = arguments.hexadecimal("cluster", catalogueService.clusterId());
    var _ = ListBuilder.filter(reader, arguments);
  }

  /** Returns the subjects that streams can subscribe to: the change's service and its namespace. */
  static List<Object> subjectsOf(Change change) {
    ServiceName service = change.service();
    return service.containsNodes() ? List.of() : List.of(service, service.namespace());
  }

  /**
   * Returns whether the client's revision belongs to this store's history, as far as that can be
   * determined. A restore creates a different cluster, and a forced new cluster may be missing the
   * latest revisions.
   */
  Future<Boolean> continuesHistory() {
    return requestedCluster == catalogueService.clusterId()
        ? catalogueService.hasReached(context, requestedRevision)
        : Future.succeededFuture(false);
  }

  void start(CatalogueView view, boolean continuesHistory) {
    Object subject = service == null ? namespace : new ServiceName(namespace, service);
    subscription = subscriptions.add(subject, this::schedule);
    CatalogueCursor cursor = subscription.cursor();
    response
        .setChunked(true)
        .putHeader(HttpHeaders.CONTENT_TYPE, "application/x-ndjson")
        .putHeader("X-Accel-Buffering", "no") // stops nginx from buffering the stream
        .drainHandler(drained -> schedule());
    long after = requestedRevision < 0 ? view.revision() : requestedRevision;
    Buffer lines = Buffer.buffer();
    JsonObject first = statusEvent("progress", view).put("revision", after);
    append(lines, CatalogueJson.withCluster(first, requestedCluster));
    if (continuesHistory && cursor.seekAfter(view, after)) {
      skipUpToRevision = after > view.revision() ? after : 0;
    } else {
      append(lines, statusEvent("reset", view));
      cursor.skipTo(view);
    }
    write(lines);
    scheduleProgress();
    schedule();
  }

  private void scheduleProgress() {
    progressTimer =
        loop.timer(
            PROGRESS_INTERVAL_NS,
            () -> {
              progressDue = true;
              scheduleProgress();
              schedule();
            });
  }

  /** Schedules an event loop task that sends the pending changes. */
  private void schedule() {
    nextBatch.schedule();
  }

  private void sendBatch() {
    if (checkingCredentials || !isWritable()) {
      return;
    }
    checkingCredentials = true;
    catalogueService
        .refresh(context, reader)
        .andThen(checked -> checkingCredentials = false)
        .onComplete(this::deliver, cause -> end(StatusMapper.errorOf(cause, "a change stream")));
  }

  private boolean isWritable() {
    return !closed && !response.closed() && !response.ended() && !response.writeQueueFull();
  }

  private void deliver(AuthorizedCaller current) {
    reader = current;
    if (!isWritable()) {
      return;
    }
    Buffer lines = Buffer.buffer();
    CatalogueCursor cursor =
        Check.present(subscription, "the stream has not been started").cursor();
    CatalogueView view = cursor.deliver(new BatchEncoder(lines));
    if (!cursor.isCaughtUp(view)) {
      schedule();
    } else if (progressDue) {
      progressDue = false;
      append(
          lines,
          statusEvent("progress", view)
              .put("revision", Math.max(skipUpToRevision, view.revision())));
    }
    if (lines.length() > 0) {
      write(lines);
    }
  }

  private void write(Buffer lines) {
    context.clientIdentity().countSent(lines.length());
    response.write(lines);
  }

  /** Encodes changes as JSON lines until there are enough for one write. */
  private final class BatchEncoder implements CatalogueCursor.ChangeConsumer {
    private final Buffer lines;
    private final InstanceFilter filter = ListBuilder.filter(reader, arguments);
    private final CatalogueJson json = new CatalogueJson(reader);
    private int changeCount;

    BatchEncoder(Buffer lines) {
      this.lines = lines;
    }

    @Override
    public void reset(CatalogueView view) {
      append(lines, statusEvent("reset", view));
    }

    @Override
    public void applyChange(Change change) {
      changeCount++;
      Change visible = filter.filterChange(change, namespace, service);
      if (visible != null && visible.revision() > skipUpToRevision) {
        append(lines, json.change(visible));
      }
    }

    @Override
    public boolean isFull() {
      return changeCount >= MAX_BATCH_CHANGES || lines.length() >= MAX_BATCH_BYTES;
    }
  }

  /** Ends the response with an error event. */
  void end(WireError error) {
    if (!closed && !response.closed() && !response.ended()) {
      Buffer line = Buffer.buffer();
      append(
          line,
          new JsonObject()
              .put("type", "error")
              .put("code", error.code().number())
              .put("message", error.text()));
      response.end(line);
    }
  }

  /**
   * Cancels the subscription and the progress timer. Called when the response has ended or the
   * client has disconnected.
   */
  void close() {
    closed = true;
    if (subscription != null) {
      subscription.close();
    }
    if (progressTimer != null) {
      progressTimer.cancel();
    }
  }

  private JsonObject statusEvent(String type, CatalogueView view) {
    JsonObject line =
        new JsonObject().put("type", type).mergeIn(CatalogueJson.header(view, namespace));
    return CatalogueJson.withCluster(line, catalogueService.clusterId());
  }

  private static void append(Buffer lines, JsonObject json) {
    lines.appendBuffer(json.toBuffer()).appendByte((byte) '\n');
  }
}
