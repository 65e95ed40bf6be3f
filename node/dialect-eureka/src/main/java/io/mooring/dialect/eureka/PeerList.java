package io.mooring.dialect.eureka;

import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Status;
import io.mooring.dialect.eureka.Documents.ActionType;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.vertx.core.parsetools.JsonEvent;
import io.vertx.core.parsetools.JsonParser;
import io.vertx.core.streams.ReadStream;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The whole list or the delta of an Eureka server. It is parsed while it arrives, and keeps little
 * of each document, so a large registry neither fills the heap nor holds up the loop.
 */
final class PeerList {

  /** Servers and their firewalls refuse paths with some other characters, even if encoded. */
  private static final Pattern FITS_A_PATH = Pattern.compile("[\\w:@-][\\w .:@-]*");

  /** What can change while an instance keeps its {@code lastDirtyTimestamp}. */
  record State(Status status, InstanceStatus override, int metadataHash) {

    static State of(Registration listed) {
      return new State(
          listed.status().inCatalogue(), listed.override(), listed.metadata().hashCode());
    }

    static State of(Instance instance, InstanceDetails.Summary details) {
      return new State(details.status(), details.override(), instance.metadata().hashCode());
    }
  }

  /**
   * An instance of the list.
   *
   * @param document null if the server can be asked for it
   */
  record Entry(
      String app,
      String id,
      long dirtyMs,
      State state,
      boolean deleted,
      @Nullable Registration document) {}

  private final PeerRefusals refusals;
  private final JsonParser parser;
  private final List<Entry> entries = new ArrayList<>();
  private boolean hasRoot;

  private PeerList(ReadStream<Buffer> body, PeerRefusals refusals) {
    this.refusals = refusals;
    this.parser = JsonParser.newParser(body);
  }

  /** Reads a body in JSON. It leaves out the instances that Mooring has sent there, or refuses. */
  static Future<List<Entry>> read(ReadStream<Buffer> body, PeerRefusals refusals) {
    return new PeerList(body, refusals).read();
  }

  private Future<List<Entry>> read() {
    Promise<Void> ended = Promise.promise();
    parser
        .exceptionHandler(ended::tryFail)
        .endHandler(end -> ended.tryComplete())
        .handler(this::next);
    return ended
        .future()
        .compose(
            end ->
                hasRoot
                    ? Future.succeededFuture(entries)
                    : Future.failedFuture("the response is not a list of applications"));
  }

  private void next(JsonEvent event) {
    switch (event.type()) {
      case START_OBJECT -> hasRoot |= "applications".equals(event.fieldName());
      case START_ARRAY -> {
        if ("instance".equals(event.fieldName())) {
          parser.objectValueMode();
        }
      }
      case END_ARRAY -> parser.objectEventMode();
      case VALUE -> {
        if (event.isObject()) {
          add(event.objectValue());
        }
      }
      case END_OBJECT -> {}
    }
  }

  private void add(JsonObject document) {
    if (PeerQueue.isSentByMooring(document)) {
      return;
    }
    try {
      Registration listed = Registration.parse(document);
      boolean deleted = ActionType.DELETED.name().equals(document.getValue("actionType"));
      boolean hasPath =
          FITS_A_PATH.matcher(listed.app()).matches() && FITS_A_PATH.matcher(listed.id()).matches();
      entries.add(
          new Entry(
              listed.app(),
              listed.id(),
              listed.dirtyMs(),
              State.of(listed),
              deleted,
              hasPath ? null : listed));
    } catch (EtcdException malformed) {
      Object id = document.getValue("instanceId", document.getValue("hostName"));
      refusals.add(document.getValue("app") + "/" + id, malformed.error());
    }
  }
}
