package io.mooring.dialect.eureka;

import io.mooring.dialect.RegistryAccess.CatalogReading;
import io.mooring.dialect.eureka.ResponseFormat.EncodedApplication;
import io.mooring.registry.web.BodySegment;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/** A request for instances, with the catalog reading that serves it. Thread-safe. */
record ListRequest(Exchange exchange, CatalogReading reading, ResponseFormat format) {

  /**
   * Encodes an application. Each segment is charged to the request as soon as it is complete, so
   * lists count against the member's memory budget while they are being encoded, not just while
   * they are being sent (G7).
   *
   * @param documents must not be empty
   */
  EncodedApplication encode(String app, Stream<JsonObject> documents) {
    return format.encodeApplication(app, documents.iterator(), this::retain);
  }

  private void retain(BodySegment segment) {
    exchange.retain(HttpReply.of(200, "", List.of(segment.bytes())));
  }
}
