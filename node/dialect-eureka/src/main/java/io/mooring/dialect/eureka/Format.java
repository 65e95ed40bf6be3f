package io.mooring.dialect.eureka;

import io.mooring.registry.web.BodySegment;
import io.mooring.registry.web.Exchange;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;

/**
 * The form in which a request wants its reply, and the three kinds of reply in that form: a list of
 * applications, one application, and one instance. Any thread.
 */
record Format(Syntax syntax, Coding coding) {

  /** Far above the 32 KiB that deflate looks back, so that a new segment costs little. */
  private static final int SEGMENT_CHARS = 256 << 10;

  enum Syntax {
    JSON(HttpReply.JSON),
    XML("application/xml");

    private final String mediaType;

    Syntax(String mediaType) {
      this.mediaType = mediaType;
    }
  }

  /** The content coding of HTTP. */
  enum Coding {
    IDENTITY,
    GZIP
  }

  /** An application in some format, and the statuses of its instances. Frozen. */
  record EncodedApplication(List<BodySegment> segments, StatusCounts counts) {

    /** The objects around the bytes of a segment. */
    private static final int SEGMENT_OVERHEAD_BYTES = 256;

    long sizeBytes() {
      return segments.stream().mapToLong(it -> it.bytes().length + SEGMENT_OVERHEAD_BYTES).sum();
    }
  }

  /** Returns the uncompressed format. As in Eureka it is XML, unless the request asks for JSON. */
  static Format of(Exchange request) {
    boolean acceptsJson = request.header("Accept").toLowerCase(Locale.ROOT).contains("json");
    return new Format(acceptsJson ? Syntax.JSON : Syntax.XML, Coding.IDENTITY);
  }

  /** Returns the format of the whole list or the delta, the only replies that Eureka compresses. */
  static Format ofList(Exchange request) {
    boolean acceptsGzip = request.header("Accept-Encoding").contains("gzip");
    return new Format(of(request).syntax, acceptsGzip ? Coding.GZIP : Coding.IDENTITY);
  }

  /**
   * Encodes an application, for {@link #listReply} or {@link #applicationReply}. It holds one
   * document and the text of one segment at a time, however large the application is.
   *
   * @param instances at least one
   * @param encoded gets each segment when it is complete; what it throws ends the encoding
   */
  EncodedApplication application(
      String name, Iterator<JsonObject> instances, Consumer<BodySegment> encoded) {
    List<BodySegment> segments = new ArrayList<>(1);
    StatusCounts counts = new StatusCounts();
    StringBuilder text = new StringBuilder();
    beginApplication(text, name);
    while (instances.hasNext()) {
      JsonObject instance = instances.next();
      counts.add(InstanceStatus.orUnknown(instance.getValue("status")), 1);
      boolean isLast = !instances.hasNext();
      switch (syntax) {
        case JSON -> text.append(instance.encode()).append(isLast ? "]}" : ",");
        case XML -> {
          XmlWriter.element(text, "instance", instance);
          text.append(isLast ? "</application>" : "");
        }
      }
      if (isLast || text.length() >= SEGMENT_CHARS) {
        BodySegment segment = segment(text.toString());
        encoded.accept(segment);
        segments.add(segment);
        text.setLength(0);
      }
    }
    return new EncodedApplication(segments, counts);
  }

  private void beginApplication(StringBuilder text, String name) {
    switch (syntax) {
      case JSON -> text.append("{\"name\":").append(Json.encode(name)).append(",\"instance\":[");
      case XML -> XmlWriter.element(text.append("<application>"), "name", name);
    }
  }

  /**
   * Returns a list of applications. It shares their bytes, and copies none.
   *
   * @param version its {@code versions__delta}
   * @param hashCode its {@code apps__hashcode}
   */
  HttpReply listReply(long version, String hashCode, List<EncodedApplication> applications) {
    List<BodySegment> segments =
        switch (syntax) {
          case JSON -> jsonList(version, hashCode, applications);
          case XML -> xmlList(version, hashCode, applications);
        };
    return reply(200, segments);
  }

  private List<BodySegment> jsonList(
      long version, String hash, List<EncodedApplication> applications) {
    String header = "\"versions__delta\":\"" + version + "\",\"apps__hashcode\":\"" + hash + "\"";
    BodySegment comma = segment(",");
    List<BodySegment> segments = new ArrayList<>();
    segments.add(segment("{\"applications\":{" + header + ",\"application\":["));
    for (int i = 0; i < applications.size(); i++) {
      if (i > 0) {
        segments.add(comma);
      }
      segments.addAll(applications.get(i).segments());
    }
    segments.add(segment("]}}"));
    return segments;
  }

  private List<BodySegment> xmlList(
      long version, String hash, List<EncodedApplication> applications) {
    StringBuilder header = new StringBuilder("<applications>");
    XmlWriter.element(header, "versions__delta", version);
    XmlWriter.element(header, "apps__hashcode", hash);
    List<BodySegment> segments = new ArrayList<>();
    segments.add(segment(header.toString()));
    applications.forEach(application -> segments.addAll(application.segments()));
    segments.add(segment("</applications>"));
    return segments;
  }

  HttpReply applicationReply(EncodedApplication application) {
    List<BodySegment> segments = new ArrayList<>(application.segments());
    if (syntax == Syntax.JSON) {
      segments.add(0, segment("{\"application\":"));
      segments.add(segment("}"));
    }
    return reply(200, segments);
  }

  HttpReply instanceReply(int status, JsonObject document) {
    if (syntax == Syntax.JSON) {
      return reply(status, List.of(segment(JsonObject.of("instance", document).encode())));
    }
    StringBuilder out = new StringBuilder();
    XmlWriter.element(out, "instance", document);
    return reply(status, List.of(segment(out.toString())));
  }

  private BodySegment segment(String text) {
    return switch (coding) {
      case IDENTITY -> BodySegment.plain(text);
      case GZIP -> BodySegment.compressed(text);
    };
  }

  private HttpReply reply(int status, List<BodySegment> segments) {
    return switch (coding) {
      case IDENTITY -> HttpReply.of(status, syntax.mediaType, BodySegment.joinPlain(segments));
      case GZIP ->
          HttpReply.of(status, syntax.mediaType, BodySegment.joinCompressed(segments))
              .with("Content-Encoding", "gzip");
    };
  }
}
