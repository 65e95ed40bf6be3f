package io.mooring.dialect.eureka;

import io.mooring.api.error.EtcdException;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Status;
import io.mooring.dialect.eureka.InstanceDocuments.ActionType;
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
 * Parses a Eureka server's full list or delta. It parses the response as it streams in and keeps
 * only a summary of each document, so a large registry neither fills the heap nor blocks the event
 * loop.
 */
final class PeerList {

  /**
   * Matches names that are safe in a URL path. Servers and their firewalls reject some other
   * characters, even when they are percent-encoded.
   */
  private static final Pattern PATH_SAFE_NAME = Pattern.compile("[\\w:@-][\\w .:@-]*");

  /** The parts of an instance that can change without a new {@code lastDirtyTimestamp}. */
  record State(Status status, InstanceStatus override, int metadataHash) {

    static State of(EurekaRegistration listed) {
      return new State(
          listed.status().catalogStatus(), listed.override(), listed.metadata().hashCode());
    }

    static State of(Instance instance, InstanceDetails.Summary details) {
      return new State(details.status(), details.override(), instance.metadata().hashCode());
    }
  }

  /**
   * One instance in the list.
   *
   * @param document null if the instance can be fetched from the server individually
   */
  record Entry(
      String app,
      String id,
      long dirtyMs,
      State state,
      boolean deleted,
      @Nullable EurekaRegistration document) {}

  private final PeerRejectionLog rejections;
  private final JsonParser parser;
  private final List<Entry> entries = new ArrayList<>();
  private boolean hasRoot;

  private PeerList(ReadStream<Buffer> body, PeerRejectionLog rejections) {
    this.rejections = rejections;
    this.parser = JsonParser.newParser(body);
  }

  /**
   * Parses a JSON body. Skips the instances that Mooring itself replicated to the server, and those
   * that are invalid.
   */
  static Future<List<Entry>> read(ReadStream<Buffer> body, PeerRejectionLog rejections) {
    return new PeerList(body, rejections).read();
  }

  private Future<List<Entry>> read() {
    Promise<Void> ended = Promise.promise();
    parser
        .exceptionHandler(ended::tryFail)
        .endHandler(end -> ended.tryComplete())
        .handler(this::onEvent);
    return ended
        .future()
        .compose(end ->
            hasRoot
                ? Future.succeededFuture(entries)
                : Future.failedFuture("the response is not a list of applications"));
  }

  private void onEvent(JsonEvent event) {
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
      EurekaRegistration listed = EurekaRegistration.parse(document);
      boolean deleted = ActionType.DELETED.name().equals(document.getValue("actionType"));
      boolean isPathSafe =
          PATH_SAFE_NAME.matcher(listed.app()).matches()
              && PATH_SAFE_NAME.matcher(listed.id()).matches();
      entries.add(
          new Entry(
              listed.app(),
              listed.id(),
              listed.dirtyMs(),
              State.of(listed),
              deleted,
              isPathSafe ? null : listed));
    } catch (EtcdException malformed) {
      Object id = document.getValue("instanceId", document.getValue("hostName"));
      rejections.add(document.getValue("app") + "/" + id, malformed.error());
    }
  }
}
