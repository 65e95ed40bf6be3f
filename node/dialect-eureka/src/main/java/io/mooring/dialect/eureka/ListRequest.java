package io.mooring.dialect.eureka;

import io.mooring.dialect.RegistryAccess.Reading;
import io.mooring.dialect.eureka.Format.EncodedApplication;
import io.mooring.registry.web.BodySegment;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.stream.Stream;

/** A request for instances, with the state of the catalogue that answers it. Any thread. */
record ListRequest(Exchange exchange, Reading reading, Format format) {

  /**
   * Encodes an application. The request answers for the memory from the first segment on, so the
   * lists that are being encoded count against the member's budget like those being sent (G7).
   *
   * @param documents at least one
   */
  EncodedApplication encode(String app, Stream<JsonObject> documents) {
    return format.application(app, documents.iterator(), this::retain);
  }

  private void retain(BodySegment segment) {
    exchange.retain(HttpReply.of(200, "", List.of(segment.bytes())));
  }
}
