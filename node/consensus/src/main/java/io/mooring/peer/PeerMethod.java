package io.mooring.peer;

import com.google.protobuf.MessageLite;
import io.mooring.api.internalpb.ClusterDescription;
import io.mooring.api.internalpb.DescribeCluster;
import io.mooring.api.internalpb.GreetingResponse;
import io.mooring.api.internalpb.InitRequest;
import io.mooring.api.internalpb.InitResponse;
import io.mooring.api.internalpb.JoinRequest;
import io.mooring.api.internalpb.JoinResponse;
import io.mooring.api.internalpb.PeerGreeting;
import io.vertx.core.Future;
import java.util.function.BiFunction;
import java.util.function.Function;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * A gRPC method of {@code internalpb.Peers}, for {@link PeerNetwork#serve} and {@link
 * PeerNetwork#call}.
 *
 * @param request the default instance of the request type
 * @param response the default instance of the response type
 * @param greetingField null if the caller's greeting travels in the metadata
 * @param rejection builds the response to a rejected greeting; if null, the call fails instead
 */
public record PeerMethod<Q extends MessageLite, A extends MessageLite>(
    String name,
    Access access,
    Q request,
    A response,
    @Nullable GreetingField<Q> greetingField,
    @Nullable Function<GreetingResponse, A> rejection) {

  public static final PeerMethod<DescribeCluster, ClusterDescription> DESCRIBE =
      of(
          "Describe",
          Access.ANYONE,
          DescribeCluster.getDefaultInstance(),
          ClusterDescription.getDefaultInstance());

  public static final PeerMethod<JoinRequest, JoinResponse> JOIN =
      of(
          "Join",
          Access.ANYONE,
          JoinRequest.getDefaultInstance(),
          JoinResponse.getDefaultInstance());

  static final PeerMethod<InitRequest, InitResponse> INIT =
      of(
          "Init",
          Access.ANYONE,
          InitRequest.getDefaultInstance(),
          InitResponse.getDefaultInstance());

  /** Who may call a method. Each level includes the checks of the previous one. */
  public enum Access {
    /** Any process that can connect to a peer URL. */
    ANYONE,
    /** A member of this cluster that has not been removed. */
    MEMBER,
    /** A member that also passes the {@link DirectoryGuard}. */
    SAME_HISTORY,
    /**
     * A member in the member table or a read replica, over mutual TLS. Both ends check the
     * connection.
     */
    MUTUAL_TLS
  }

  /** Accessors for the request field that contains the caller's greeting. */
  record GreetingField<Q>(Function<Q, PeerGreeting> get, BiFunction<Q, PeerGreeting, Q> set) {}

  /**
   * The context of an incoming call.
   *
   * @param deadlineNs when the caller stops waiting, on the peer loop's clock
   * @param tls null for a connection without TLS
   * @param isLocal whether the caller is known to run on this host
   */
  public record Call(long deadlineNs, @Nullable SSLSession tls, boolean isLocal) {}

  /** Handles the calls that pass the access check. Runs on the peer loop and never blocks. */
  @FunctionalInterface
  public interface Handler<Q, A> {
    /** Completes on the peer loop. A failure reaches the caller as {@code UNAVAILABLE}. */
    Future<A> handle(Q request, Call call);
  }

  /** Declares a method, given the default instances of its request and response types. */
  public static <Q extends MessageLite, A extends MessageLite> PeerMethod<Q, A> of(
      String name, Access access, Q request, A response) {
    return new PeerMethod<>(name, access, request, response, null, null);
  }

  /** Returns a copy that sends the greeting in a request field instead of the metadata. */
  public PeerMethod<Q, A> withGreetingField(
      Function<Q, PeerGreeting> get, BiFunction<Q, PeerGreeting, Q> set) {
    GreetingField<Q> field = new GreetingField<>(get, set);
    return new PeerMethod<>(name, access, request, response, field, rejection);
  }

  /** Returns a copy that responds to a rejected caller with the reason. */
  public PeerMethod<Q, A> withRejection(Function<GreetingResponse, A> toResponse) {
    return new PeerMethod<>(name, access, request, response, greetingField, toResponse);
  }
}
