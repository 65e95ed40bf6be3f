package io.mooring.registry.api;

import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Change;
import io.mooring.catalogue.History;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Selection;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.CatalogueService.Reader;
import io.mooring.eventloop.Loop;
import io.mooring.registry.web.Arguments;
import io.mooring.service.call.CallContext;
import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.json.JsonObject;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One response of {@code GET watch}. It keeps only its place in the catalogue's {@link History}, so
 * a client that does not read costs no memory. Confined to its client loop.
 */
final class ChangeStream {

  /** Proxies close a response that is silent for long, and a client can tell a dead member. */
  private static final long PROGRESS_NS = TimeUnit.SECONDS.toNanos(10);

  // What one turn does; other calls of the loop come in between.
  private static final int TURN_CHANGES = 1_000;
  private static final int TURN_BYTES = 32 << 10;

  private final Loop loop;
  private final CatalogueReader catalogue;
  private final CatalogueService access;
  private final HttpServerResponse response;
  private final Arguments arguments;
  private final @Nullable String service;
  private final Namespace namespace;
  private final long wantedAfter;
  private final long wantedCluster;

  private Reader reader;
  private long nextChange;

  /** The client is at this revision, although the catalogue has had no change since its own. */
  private long knownUpTo;

  private boolean progressDue;
  private boolean scheduled;
  private boolean closed;
  private Loop.@Nullable Timer progress;

  /** Checks the arguments, and writes nothing yet. */
  ChangeStream(
      Loop loop,
      CatalogueReader catalogue,
      CatalogueService access,
      Reader reader,
      Arguments arguments,
      HttpServerResponse response) {
    this.loop = loop;
    this.catalogue = catalogue;
    this.access = access;
    this.reader = reader;
    this.arguments = arguments;
    this.response = response;
    this.service = arguments.optional("service");
    this.namespace = arguments.namespace();
    this.wantedAfter = arguments.number("revision", 0, Long.MAX_VALUE, -1);
    this.wantedCluster = arguments.hexadecimal("cluster", access.clusterId());
    var unused = Lists.selection(reader, arguments);
  }

  /**
   * Returns whether the client's revision belongs to the history of this store, as far as that can
   * be known. A restore makes another cluster; a forced new cluster may lack the newest revisions.
   */
  Future<Boolean> continuesHistory(CallContext context) {
    return wantedCluster == access.clusterId()
        ? access.hasReached(context, wantedAfter)
        : Future.succeededFuture(false);
  }

  void start(CatalogueView view, boolean continuesHistory) {
    response
        .setChunked(true)
        .putHeader(HttpHeaders.CONTENT_TYPE, "application/x-ndjson")
        .putHeader("X-Accel-Buffering", "no") // or nginx holds the lines back
        .drainHandler(drained -> schedule());
    History history = view.history();
    long after = wantedAfter < 0 ? view.revision() : wantedAfter;
    Buffer lines = Buffer.buffer();
    JsonObject first = mark("progress", view).put("revision", after);
    append(lines, CatalogueJson.withCluster(first, wantedCluster));
    if (!continuesHistory || after < history.completeAfter()) {
      append(lines, mark("reset", view));
      nextChange = history.end();
    } else {
      nextChange = history.firstAfter(after);
      knownUpTo = after > view.revision() ? after : 0;
    }
    response.write(lines);
    planProgress();
    schedule();
  }

  private void planProgress() {
    progress =
        loop.timer(
            PROGRESS_NS,
            () -> {
              progressDue = true;
              planProgress();
              schedule();
            });
  }

  /** Sends what is new, in a later turn of the loop. */
  void schedule() {
    if (!scheduled) {
      scheduled = true;
      loop.execute(this::turn);
    }
  }

  private void turn() {
    scheduled = false;
    if (closed || response.closed() || response.ended() || response.writeQueueFull()) {
      return;
    }
    try {
      reader = access.refresh(reader);
    } catch (EtcdException refused) {
      end(refused.error());
      return;
    }
    CatalogueView view = catalogue.view();
    Buffer lines = Buffer.buffer();
    appendChanges(view, lines);
    if (nextChange < view.history().end()) {
      schedule();
    } else if (progressDue) {
      progressDue = false;
      append(lines, mark("progress", view).put("revision", Math.max(knownUpTo, view.revision())));
    }
    if (lines.length() > 0) {
      response.write(lines);
    }
  }

  private void appendChanges(CatalogueView view, Buffer lines) {
    History history = view.history();
    if (nextChange < history.start()) {
      append(lines, mark("reset", view));
      nextChange = history.end();
    }
    Selection selection = Lists.selection(reader, arguments);
    CatalogueJson json = new CatalogueJson(reader);
    long end = Math.min(history.end(), nextChange + TURN_CHANGES);
    while (nextChange < end && lines.length() < TURN_BYTES) {
      Change change = selection.view(history.get(nextChange++), namespace, service);
      if (change != null && change.revision() > knownUpTo) {
        append(lines, json.change(change));
      }
    }
  }

  /** Ends the response with a line that says why. */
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

  /** Takes note that the response has ended, or that its client has left. */
  void close() {
    closed = true;
    if (progress != null) {
      progress.cancel();
    }
  }

  private JsonObject mark(String type, CatalogueView view) {
    JsonObject line = new JsonObject().put("type", type).mergeIn(CatalogueJson.header(view));
    return CatalogueJson.withCluster(line, access.clusterId());
  }

  private static void append(Buffer lines, JsonObject json) {
    lines.appendBuffer(json.toBuffer()).appendByte((byte) '\n');
  }
}
