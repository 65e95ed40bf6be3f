package io.mooring.net.grpc;

import io.mooring.api.util.RegionHeader;
import io.mooring.eventloop.Loop;
import io.mooring.net.grpc.GrpcRoutes.Route;
import io.mooring.net.http2.HeaderBlock;
import io.mooring.net.http2.ServerStream;
import io.mooring.service.call.Credentials;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.util.AsciiString;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Receives the gRPC requests of one client event loop. It validates their headers and starts a
 * {@link UnaryCall} or a {@link StreamCall}, which decodes the messages and invokes the service
 * method from {@link GrpcRoutes}.
 */
public final class GrpcHandler {

  private static final String IDENTITY = "identity";
  private static final String GZIP = "gzip";
  private static final AsciiString ENCODING = AsciiString.cached("grpc-encoding");
  private static final AsciiString FROM_GATEWAY = AsciiString.cached("grpcgateway-accept");
  private static final AsciiString REGION = AsciiString.cached(RegionHeader.NAME);

  private final CallDispatcher calls;
  private final LargeRequestQueue largeRequests;
  private final GrpcRoutes routes;

  /** The response headers for a client that asks for the region, or null if there is none. */
  private final @Nullable HeaderBlock regionHeaders;

  /**
   * Creates the handler for one event loop.
   *
   * @param largeRequests limits request messages; shared by all of the member's event loops, as is
   *     {@code stats}
   * @param region the region of this process; empty if it has none
   */
  public GrpcHandler(
      Loop loop,
      LargeRequestQueue largeRequests,
      RequestMemoryLimiter memoryLimiter,
      GrpcRoutes routes,
      GrpcStats stats,
      LeaderGate leaderGate,
      String region) {
    this.calls =
        new CallDispatcher(
            loop, largeRequests.maxMessageBytes(), memoryLimiter, routes, stats, leaderGate);
    this.largeRequests = largeRequests;
    this.routes = routes;
    this.regionHeaders = region.isEmpty() ? null : GrpcTransport.headersWithRegion(region);
  }

  /** Returns this event loop's dispatcher, through which other protocols can also start calls. */
  public CallDispatcher calls() {
    return calls;
  }

  /** Returns whether a request has a gRPC content type. */
  public static boolean isGrpc(Http2Headers headers) {
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    return type != null && type.toString().startsWith(GrpcTransport.CONTENT_TYPE);
  }

  /**
   * Serves a request for which {@link #isGrpc} is true.
   *
   * @param certificateUser the user that the client's certificate identifies, or null
   */
  public void handle(ServerStream stream, Http2Headers headers, @Nullable String certificateUser) {
    CallMetadata metadata = CallMetadata.of(name -> Objects.toString(headers.get(name), null));
    BadHeaders malformed = validateHeaders(headers, metadata);
    if (malformed != null) {
      GrpcTransport.reject(stream, malformed);
      return;
    }
    String path = headers.path().toString();
    Route<?> route = routes.byPath().get(path);
    if (route == null) {
      GrpcTransport.reject(stream, BadHeaders.path(path));
      return;
    }
    String encoding = headers.get(ENCODING, IDENTITY).toString();
    if (!encoding.equals(IDENTITY) && !encoding.equals(GZIP) && !encoding.isEmpty()) {
      GrpcTransport.reject(stream, BadHeaders.encoding(encoding));
      return;
    }
    HeaderBlock responseHeaders =
        regionHeaders != null && headers.contains(REGION) ? regionHeaders : GrpcTransport.HEADERS;
    GrpcTransport transport =
        new GrpcTransport(
            stream, responseHeaders, encoding.equals(GZIP), largeRequests, calls.loop());
    // The certificate of a gateway in front of this member does not identify the gateway's clients.
    String user =
        certificateUser == null || headers.contains(FROM_GATEWAY) ? null : certificateUser;
    Call<?> call =
        calls.create(route.method(), metadata, Credentials.of(metadata.token(), user), transport);
    transport.deliverTo(call);
    call.start();
  }

  /**
   * Returns why a request is not valid gRPC, or null. The checks run in the same order as in
   * grpc-go.
   */
  private static @Nullable BadHeaders validateHeaders(Http2Headers headers, CallMetadata metadata) {
    CharSequence type = headers.get(HttpHeaderNames.CONTENT_TYPE);
    if (!isPlainGrpc(type)) {
      return BadHeaders.contentType(type); // For example, gRPC-Web.
    }
    if (metadata.timeoutNs() == CallMetadata.MALFORMED_TIMEOUT) {
      return BadHeaders.timeout(headers.get(CallMetadata.TIMEOUT));
    }
    CharSequence method = headers.method();
    return HttpMethod.POST.asciiName().contentEquals(method) ? null : BadHeaders.method(method);
  }

  private static boolean isPlainGrpc(CharSequence type) {
    int end = GrpcTransport.CONTENT_TYPE.length();
    return type.length() == end || "+;".indexOf(type.charAt(end)) >= 0;
  }

  /** See {@link CallDispatcher#drain}. */
  public void drain() {
    calls.drain();
  }
}
