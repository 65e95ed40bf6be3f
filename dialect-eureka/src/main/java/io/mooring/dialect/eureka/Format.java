package io.mooring.dialect.eureka;

import io.mooring.dialect.Exchange;
import io.mooring.dialect.HttpReply;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/** The form of a reply that a request asks for. */
record Format(boolean json, boolean gzip) {

  private static final BodySegment COMMA = BodySegment.of(",", false);
  private static final BodySegment GZIP_COMMA = BodySegment.of(",", true);

  static Format of(Exchange request, boolean compressible) {
    return new Format(
        request.header("Accept").contains("json"),
        compressible && request.header("Accept-Encoding").contains("gzip"));
  }

  /** Returns a word for the keys of {@link Encodings}. */
  String key() {
    return (json ? "j" : "x") + (gzip ? "z" : "-");
  }

  /** Encodes an element of a list of applications. */
  BodySegment application(String name, Collection<JsonObject> instances) {
    if (json) {
      JsonArray all = new JsonArray(List.copyOf(instances));
      return BodySegment.of(JsonObject.of("name", name, "instance", all).encode(), gzip);
    }
    StringBuilder out = new StringBuilder("<application>");
    XmlWriter.element(out, "name", name);
    instances.forEach(instance -> XmlWriter.element(out, "instance", instance));
    return BodySegment.of(out.append("</application>").toString(), gzip);
  }

  HttpReply applications(long version, String hashCode, List<BodySegment> applications) {
    String head =
        json
            ? "{\"applications\":{\"versions__delta\":\"%d\",\"apps__hashcode\":\"%s\","
                + "\"application\":["
            : "<applications><versions__delta>%d</versions__delta>"
                + "<apps__hashcode>%s</apps__hashcode>";
    List<BodySegment> pieces = new ArrayList<>();
    pieces.add(BodySegment.of(String.format(Locale.ROOT, head, version, hashCode), gzip));
    for (BodySegment application : applications) {
      if (json && pieces.size() > 1) {
        pieces.add(gzip ? GZIP_COMMA : COMMA);
      }
      pieces.add(application);
    }
    pieces.add(BodySegment.of(json ? "]}}" : "</applications>", gzip));
    return reply(200, pieces);
  }

  HttpReply oneApplication(BodySegment application) {
    return reply(
        200,
        json
            ? List.of(
                BodySegment.of("{\"application\":", gzip), application, BodySegment.of("}", gzip))
            : List.of(application));
  }

  HttpReply instance(int status, JsonObject document) {
    StringBuilder out = new StringBuilder();
    if (json) {
      out.append(JsonObject.of("instance", document).encode());
    } else {
      XmlWriter.element(out, "instance", document);
    }
    return reply(status, List.of(BodySegment.of(out.toString(), gzip)));
  }

  private HttpReply reply(int status, List<BodySegment> pieces) {
    HttpReply reply =
        HttpReply.of(
            status, json ? HttpReply.JSON : "application/xml", BodySegment.join(pieces, gzip));
    return gzip ? reply.with("Content-Encoding", "gzip") : reply;
  }
}
