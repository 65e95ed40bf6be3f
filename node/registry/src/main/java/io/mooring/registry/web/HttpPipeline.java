package io.mooring.registry.web;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.audit.Auditor;
import io.mooring.base.BackPressure;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.machine.auth.Access;
import io.mooring.net.grpc.ClientAddress;
import io.mooring.net.grpc.ClientIdentities;
import io.mooring.net.grpc.StatusMapper;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CallOrigin;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.Credentials;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Serves the requests of a {@link WebApi} on one client event loop, and is confined to it.
 *
 * <pre>
 *  find the route ──► authenticate ──► check the route's required access ──► read the body
 *                                                                                  │
 *  write the response, as fast as the client reads it ◄── run the route's handler ◄┘
 * </pre>
 *
 * <p>If any step fails or the deadline passes, the pipeline skips to the last step with the API's
 * {@link WebApi#errorReply error response}, so every request gets exactly one response. The body
 * stays in the socket until the sender is authenticated, and all of the request's memory is charged
 * to the {@link HttpMemory} until the response has been written. A heartbeat has no body, and
 * passes through all steps in one event loop task.
 */
public final class HttpPipeline implements Handler<RoutingContext> {

  /**
   * Distinct from "too many requests", which would tell the client that the request was not
   * executed.
   */
  private static final WireError REPLY_DOES_NOT_FIT =
      HttpErrors.of(
          Code.RESOURCE_EXHAUSTED,
          "the request was executed, but the member does not have enough memory for the response");

  /**
   * The dependencies that all pipelines on one event loop share.
   *
   * @param auditor null if there is no audit log
   */
  public record Components(
      Loop loop,
      AccessControl access,
      CredentialCache passwords,
      HttpMemory budget,
      HttpTraffic traffic,
      SlowReaders slowReaders,
      @Nullable Auditor auditor) {

    /** Returns a copy for the console, whose requests don't count as client traffic. */
    public Components uncounted() {
      return new Components(
          loop, access, passwords, budget, new HttpTraffic(), slowReaders, auditor);
    }
  }

  /** Receives a notification for each response, for logging. */
  @FunctionalInterface
  public interface Observer {
    /** {@code error} is null unless this is an error response. */
    void onReply(HttpServerRequest request, int status, @Nullable WireError error);
  }

  private final String name;
  private final Components components;
  private final WebApi api;
  private final RouteTable routes;
  private final Observer observer;

  /** Creates the pipeline for an API. {@code name} identifies the API in metrics. */
  public HttpPipeline(String name, Components components, WebApi api, Observer observer) {
    this.name = name;
    this.components = components;
    this.api = api;
    this.routes = api.routes();
    this.observer = observer;
  }

  @Override
  public void handle(RoutingContext routing) {
    new Call(routing).start();
  }

  /** The state of one request in the pipeline. */
  final class Call implements CallOrigin {
    final RoutingContext routing;
    final String path;
    final RouteTable.@Nullable Route route;
    final HttpMemory.Reservation reservation = components.budget.open();

    private final HttpServerRequest request;
    private final HttpTraffic.Kind kind;
    private final long startNs = components.loop.nowNs();
    private final long deadlineNs = startNs + api.timeoutNs();
    private final Loop.Timer deadlineTimer;

    /** Null until the credentials have been checked. */
    private @Nullable CallContext context;

    /** Null unless the route accepts a body and the request may have one. */
    private @Nullable RequestBody body;

    /** Null unless the route has parked the request with {@link #park}. */
    private @Nullable Runnable onDisconnect;

    /** Null unless the response is being written incrementally. */
    private @Nullable ReplyWriter writer;

    /** When the route parked the request. */
    private long parkedAtNs;

    HttpTraffic.Interest interest = HttpTraffic.Interest.NONE;
    private String user = "";
    private ClientIdentity clientIdentity;
    private boolean requestCounted;
    private boolean replied;

    private Call(RoutingContext routing) {
      this.routing = routing;
      this.request = routing.request();
      this.clientIdentity = ClientIdentities.of(request);
      this.path = api.routedPath(Objects.requireNonNullElse(request.path(), ""));
      this.route = routes.find(request.method().name(), path);
      this.kind =
          new HttpTraffic.Kind(
              name, route == null ? RouteTable.typeOf(request.method().name()) : route.type);
      this.deadlineTimer = components.loop.timer(api.timeoutNs(), this::expire);
    }

    private void start() {
      if (route != null && route.maxBodyBytes > 0 && RequestBody.mayHaveBody(request)) {
        body = new RequestBody(request, route.maxBodyBytes, api, reservation);
      }
      if (!request.response().closed()) {
        request.response().closeHandler(closed -> onClientDisconnected());
      }
      Future.succeededFuture(request)
          .compose(any -> authenticate(api.credentialsOf(request)))
          .compose(this::serve)
          .onComplete(reply -> reply(reply, null), this::fail);
    }

    private Future<Credentials> authenticate(PresentedCredentials presented) {
      Future<Credentials> checked =
          presented.verify(components.passwords, components.loop, deadlineNs);
      Auditor auditor = components.auditor;
      return auditor == null
          ? checked
          : checked.onFailure(
              cause -> auditor.recordFailedLogin(components.loop, this, presented.user(), cause));
    }

    private Future<HttpReply> serve(Credentials credentials) {
      CallContext caller = new CallContext(components.loop, deadlineNs, credentials, false);
      caller.setOrigin(this);
      context = caller;
      RouteTable.Route found = route;
      if (found == null) {
        return Future.succeededFuture(
            api.unknownRoute(new Exchange(this, caller, null), routes.methodsOf(path)));
      }
      // A password has been verified by now, but a token has not.
      Future<?> allowed =
          found.requiredPrivilege == Access.Privilege.NOTHING && credentials.token() == null
              ? Future.succeededFuture()
              : components.access.authorizeLocal(
                  caller, () -> Access.need(found.requiredPrivilege));
      return allowed
          .compose(any -> readBody())
          .compose(read -> found.handler.serve(new Exchange(this, caller, read)));
    }

    private Future<@Nullable Buffer> readBody() {
      if (replied) {
        // The deadline passed while the password was being verified.
        return Future.failedFuture(EtcdError.DEADLINE_EXCEEDED.exception());
      }
      return body == null ? Future.succeededFuture() : body.read();
    }

    @Override
    public String callName() {
      return request.method().name() + " " + (route == null ? "" : route.pattern());
    }

    @Override
    public String clientAddress() {
      return ClientAddress.of(request.remoteAddress());
    }

    @Override
    public ClientIdentity clientIdentity() {
      return clientIdentity;
    }

    @Override
    public void onAuthenticated(String user) {
      this.user = user;
      clientIdentity = clientIdentity.withUser(user);
    }

    @Override
    public Credentials credentials() {
      return context == null ? Credentials.NONE : context.credentials();
    }

    /** See {@link Exchange#park}. */
    void park(String namespace, HttpReply retainedReply, Runnable whenDisconnected) {
      if (!reservation.tryMoveToWaiting(
          clientIdentity.withNamespace(namespace), retainedReply.body())) {
        throw BackPressure.Reason.WAITING_QUERIES.exception();
      }
      deadlineTimer.cancel();
      onDisconnect = whenDisconnected;
      parkedAtNs = components.loop.nowNs();
      countRequest();
      if (replied) {
        whenDisconnected.run(); // the deadline has passed, so don't wait
      } else if (request.response().closed()) {
        onClientDisconnected();
      } else {
        countAsWatcher();
      }
    }

    /**
     * Adds the request to its client's statistics, at most once. Called as late as possible, so
     * that the user is known.
     */
    private void countRequest() {
      if (!requestCounted) {
        requestCounted = true;
        clientIdentity.countRequest(body == null ? 0 : body.receivedBytes());
      }
    }

    private void countAsWatcher() {
      components.traffic.addWatcher(
          this, new HttpTraffic.Watcher(kind, clientAddress(), user, interest));
    }

    private void countReply(int status, @Nullable WireError error) {
      long endNs = onDisconnect == null ? components.loop.nowNs() : parkedAtNs;
      components.traffic.recordReply(kind, status, error, endNs - startNs);
    }

    /** See {@link Exchange#startStreaming}. */
    void startStreaming() {
      HttpServerResponse response = request.response();
      if (!replied && !response.ended() && !response.closed()) {
        countReply(response.getStatusCode(), null);
        countAsWatcher();
        routing.addEndHandler(ended -> components.traffic.removeWatcher(this));
      }
    }

    /** See {@link Exchange#cancelDeadline}. */
    void cancelDeadline() {
      if (replied) {
        throw EtcdError.DEADLINE_EXCEEDED.exception();
      }
      deadlineTimer.cancel();
    }

    private void expire() {
      abandon();
      replyWithError(EtcdError.DEADLINE_EXCEEDED);
    }

    /**
     * Handles a client disconnect. A handler that is still running keeps using its memory, which
     * stays charged until the handler finishes.
     */
    private void onClientDisconnected() {
      if (writer != null) {
        writer.finish();
      } else if (!replied) {
        abandon();
        if (onDisconnect != null) {
          components.traffic.removeWatcher(this);
          onDisconnect.run();
          replied = true;
          reservation.close();
        }
      }
    }

    private void abandon() {
      if (context != null) {
        context.abandon();
      }
    }

    private void fail(Throwable cause) {
      clientIdentity.recordIfRejected(cause);
      WireError error =
          StatusMapper.errorOf(cause, route == null ? "an unknown route" : route.pattern());
      // The store's response budget is exhausted. To the client, that is the same overload as
      // running out of HTTP memory.
      replyWithError(
          error.equals(ReplyBuffer.TOO_MANY_REPLY_BYTES) ? EtcdError.TOO_MANY_REQUESTS : error);
    }

    private void replyWithError(WireError error) {
      if (!replied) {
        reply(api.errorReply(error), error);
      }
    }

    @SuppressWarnings("ReferenceEquality") // the constant is a sentinel
    private void reply(HttpReply reply, @Nullable WireError error) {
      if (replied) {
        return;
      }
      replied = true;
      deadlineTimer.cancel();
      countRequest();
      if (onDisconnect != null) {
        components.traffic.removeWatcher(this);
      }
      if (body != null) {
        body.discardRest();
      }
      if (reply == HttpReply.WRITTEN_BY_ROUTE || request.response().headWritten()) {
        reservation.close();
      } else if (!send(reply, error)) {
        boolean safeToRetry = request.method().equals(HttpMethod.GET) || error != null;
        WireError noMemory = safeToRetry ? EtcdError.TOO_MANY_REQUESTS : REPLY_DOES_NOT_FIT;
        send(api.errorReply(noMemory), noMemory);
      }
    }

    /**
     * Returns false, without writing anything, if the response does not fit in the memory budget.
     */
    private boolean send(HttpReply reply, @Nullable WireError error) {
      if (request.response().closed()) {
        reservation.close();
      } else if (ReplyWriter.isSmall(reply)) {
        ReplyWriter.writeSmall(request.response(), reply);
        clientIdentity.countSent(reply.sizeBytes());
        reservation.close();
      } else {
        ReplyWriter large =
            new ReplyWriter(components, request, reply, reservation, clientIdentity);
        if (!large.tryReserve()) {
          clientIdentity.recordRejection(BackPressure.Reason.HTTP_MEMORY);
          return false;
        }
        writer = large;
        large.start();
      }
      countReply(reply.status(), error);
      observer.onReply(request, reply.status(), error);
      return true;
    }
  }
}
