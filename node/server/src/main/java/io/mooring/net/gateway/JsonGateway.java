package io.mooring.net.gateway;

import io.mooring.api.error.Code;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.base.MemoryAccount;
import io.mooring.base.ParseFailure;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.net.gateway.GatewayRoutes.Route;
import io.mooring.net.grpc.CallDispatcher;
import io.mooring.net.grpc.CallMetadata;
import io.mooring.net.grpc.ClientIdentities;
import io.mooring.net.grpc.GrpcMethod;
import io.mooring.net.tls.CertificateUser;
import io.mooring.net.vertx.WebSocketFragmenter;
import io.vertx.core.http.Cookie;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.SocketAddress;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves etcd's API as JSON under {@code /v3/}, like etcd's own gateway. Calls follow the same
 * in-process path as gRPC calls. Each client event loop has its own instance.
 */
public final class JsonGateway {

  private static final Logger LOG = LoggerFactory.getLogger(JsonGateway.class);

  private static final String PREFIX = "/v3/";

  /** The prefix in etcd 3.3, which some clients still use. */
  private static final String OLD_PREFIX = "/v3beta/";

  /** The name of both the cookie and the metadata key. */
  private static final String TOKEN = "token";

  private static final Pattern TIMEOUT = Pattern.compile("[0-9]{1,8}[HMSmun]");

  private static final WireError CERTIFICATE_IGNORED =
      new TransportError(
          Code.INVALID_ARGUMENT,
          "CommonName of client sending a request against gateway will be ignored and not used as"
              + " expected");

  private final CallDispatcher calls;
  private final MemoryAccount memory;

  private final BooleanSupplier authEnabled;

  /**
   * Creates the gateway for one event loop.
   *
   * @param memory the account for requests on all event loops
   * @param authEnabled whether authentication is currently enabled; must not block
   */
  public JsonGateway(CallDispatcher calls, MemoryAccount memory, BooleanSupplier authEnabled) {

    this.calls = calls;
    this.memory = memory;
    this.authEnabled = authEnabled;
  }

  /**
   * Registers the gateway's routes. As in etcd, paths are matched as sent, without normalization.
   */
  public void addTo(Router router) {
    for (String prefix : List.of(PREFIX, OLD_PREFIX)) {
      router
          .route(prefix + "*")
          .useNormalizedPath(false)
          .handler(context -> handle(context, prefix));
    }
  }

  private void handle(RoutingContext context, String prefix) {
    HttpServerRequest request = context.request();
    String path = request.path();
    if (!path.startsWith(prefix)) {
      context.next(); // The route also matches the prefix without its trailing slash.
      return;
    }
    Route route =
        GatewayRoutes.find(prefix.equals(PREFIX) ? path : PREFIX + path.substring(prefix.length()));
    if (route == null) {
      reject(request, 404, new TransportError(Code.NOT_FOUND, "Not Found"));
    } else {
      serve(request, route);
    }
  }

  private void serve(HttpServerRequest request, Route route) {
    boolean webSocket = "websocket".equalsIgnoreCase(request.getHeader(HttpHeaders.UPGRADE));
    String timeout = request.getHeader("Grpc-Timeout");
    ClientIdentity clientIdentity = ClientIdentities.of(request);
    int maxTextBytes = JsonTransport.maxTextBytes(calls);
    CallMetadata metadata = metadata(request, webSocket);
    if (!webSocket && !request.method().equals(HttpMethod.POST)) {
      reject(request, 501, new TransportError(Code.UNIMPLEMENTED, "Method Not Allowed"));
    } else if (!calls.serves(route.method())) {
      reject(request, 501, CallDispatcher.notServedError(route.method()));
    } else if (timeout != null && !TIMEOUT.matcher(timeout).matches()) {
      String text = "invalid grpc-timeout: " + timeout;
      reject(request, 400, new TransportError(Code.INVALID_ARGUMENT, text));
    } else if (metadata.token() == null && reliesOnCertificate(request, route)) {
      reject(request, 400, CERTIFICATE_IGNORED);
    } else if (webSocket) {
      SocketAddress client = request.remoteAddress();
      request
          .toWebSocket()
          .onSuccess(socket -> WebSocketFragmenter.addTo(request.connection()))
          .onSuccess(socket ->
              new JsonTransport(
                      calls,
                      memory,
                      route,
                      metadata,
                      new WebSocketChannel(socket),
                      client,
                      clientIdentity)
                  .start())
          .onFailure(cause ->
              LOG.debug(
                  "WebSocket handshake failed: {}", ParseFailure.describeConnectionFailure(cause)));
    } else if (route.method().kind() != GrpcMethod.Kind.BIDI_STREAM
        && bodyBytes(request) > maxTextBytes) {
      reject(request, JsonTransport.TOO_LARGE_STATUS, JsonSplitter.tooLong(maxTextBytes));
    } else {
      new JsonTransport(
              calls,
              memory,
              route,
              metadata,
              new HttpChannel(request),
              request.remoteAddress(),
              clientIdentity)
          .start();
    }
  }

  /**
   * Returns whether a client without a token probably expects its certificate to authenticate it,
   * as it would over gRPC. The gateway ignores the certificate's name, and saying so is more
   * helpful than "permission denied".
   */
  private boolean reliesOnCertificate(HttpServerRequest request, Route route) {
    return CertificateUser.of(request.connection()) != null
        && authEnabled.getAsBoolean()
        && !route.method().name().equals("Authenticate");
  }

  private static void reject(HttpServerRequest request, int status, WireError error) {
    new HttpChannel(request).reject(status, error, JsonErrors.ofUnary(error));
  }

  /** Returns the declared body length, or 0 if there is none. */
  private static long bodyBytes(HttpServerRequest request) {
    String length = request.getHeader(HttpHeaders.CONTENT_LENGTH);
    return length == null ? 0 : Long.parseLong(length);
  }

  /**
   * Returns a request's metadata. As in etcd, a WebSocket can also take its token from a cookie.
   * That is safe only behind {@code BrowserGuard}, which removes cookies sent for other websites.
   */
  private static CallMetadata metadata(HttpServerRequest request, boolean webSocket) {
    CallMetadata sent = CallMetadata.of(key -> metadata(request, key.toString(), webSocket));
    Cookie cookie = webSocket && sent.token() == null ? request.getCookie(TOKEN) : null;
    return cookie == null
        ? sent
        : CallMetadata.of(key ->
            TOKEN.contentEquals(key)
                ? cookie.getValue()
                : metadata(request, key.toString(), webSocket));
  }

  /**
   * Returns the value of a metadata key, from either its dedicated header or a {@code
   * Grpc-Metadata-} header. Browser scripts cannot set headers on a WebSocket, so they send the
   * token as a subprotocol: {@code Sec-WebSocket-Protocol: Bearer, <token>}.
   */
  private static @Nullable String metadata(
      HttpServerRequest request, String key, boolean webSocket) {
    String value = null;
    if (key.equals("authorization")) {
      String protocols = webSocket ? request.getHeader("Sec-WebSocket-Protocol") : null;
      value =
          protocols != null && protocols.startsWith("Bearer,")
              ? protocols.substring("Bearer,".length()).strip()
              : request.getHeader(HttpHeaders.AUTHORIZATION);
    } else if (key.equals("grpc-timeout")) {
      value = request.getHeader("Grpc-Timeout");
    }
    return value == null ? request.getHeader("Grpc-Metadata-" + key) : value;
  }
}
