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
 * The syntax and compression of a response. Encodes the three kinds of response: a list of
 * applications, one application, and one instance. Thread-safe.
 */
record ResponseFormat(Syntax syntax, Coding coding) {

  /**
   * Much larger than deflate's 32 KiB window, so that starting a new segment barely affects the
   * compression ratio.
   */
  private static final int SEGMENT_CHARS = 256 << 10;

  enum Syntax {
    JSON(HttpReply.JSON),
    XML("application/xml");

    private final String mediaType;

    Syntax(String mediaType) {
      this.mediaType = mediaType;
    }
  }

  /** The HTTP content encoding. */
  enum Coding {
    IDENTITY,
    GZIP
  }

  /** An encoded application, with the status counts of its instances. Must not be modified. */
  record EncodedApplication(List<BodySegment> segments, StatusCounts counts) {

    /** Estimated heap overhead of a segment, excluding its bytes. */
    private static final int SEGMENT_OVERHEAD_BYTES = 256;

    long sizeBytes() {
      return segments.stream().mapToLong(it -> it.bytes().length + SEGMENT_OVERHEAD_BYTES).sum();
    }
  }

  /**
   * Returns the uncompressed format for a request. As in Eureka, the syntax is XML unless the
   * request accepts JSON.
   */
  static ResponseFormat of(Exchange request) {
    boolean acceptsJson = request.header("Accept").toLowerCase(Locale.ROOT).contains("json");
    return new ResponseFormat(acceptsJson ? Syntax.JSON : Syntax.XML, Coding.IDENTITY);
  }

  /**
   * Returns the format for the full list or the delta, the only responses that Eureka compresses.
   */
  static ResponseFormat ofList(Exchange request) {
    boolean acceptsGzip = request.header("Accept-Encoding").contains("gzip");
    return new ResponseFormat(of(request).syntax, acceptsGzip ? Coding.GZIP : Coding.IDENTITY);
  }

  /**
   * Encodes an application for {@link #listReply} or {@link #applicationReply}. Holds only one
   * document and one segment's text at a time, regardless of the application's size.
   *
   * @param instances must not be empty
   * @param onSegment called with each completed segment; may throw to abort the encoding
   */
  EncodedApplication encodeApplication(
      String name, Iterator<JsonObject> instances, Consumer<BodySegment> onSegment) {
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
          XmlWriter.writeElement(text, "instance", instance);
          text.append(isLast ? "</application>" : "");
        }
      }
      if (isLast || text.length() >= SEGMENT_CHARS) {
        BodySegment segment = segment(text.toString());
        onSegment.accept(segment);
        segments.add(segment);
        text.setLength(0);
      }
    }
    return new EncodedApplication(segments, counts);
  }

  private void beginApplication(StringBuilder text, String name) {
    switch (syntax) {
      case JSON -> text.append("{\"name\":").append(Json.encode(name)).append(",\"instance\":[");
      case XML -> XmlWriter.writeElement(text.append("<application>"), "name", name);
    }
  }

  /**
   * Returns a list response that shares the applications' encoded bytes without copying them.
   *
   * @param version the list's {@code versions__delta}
   * @param hashCode the list's {@code apps__hashcode}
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
    XmlWriter.writeElement(header, "versions__delta", version);
    XmlWriter.writeElement(header, "apps__hashcode", hash);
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
    XmlWriter.writeElement(out, "instance", document);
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
