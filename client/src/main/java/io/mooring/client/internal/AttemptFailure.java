package io.mooring.client.internal;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.MooringError;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.netty.channel.ConnectTimeoutException;
import io.vertx.core.http.HttpClosedException;
import io.vertx.grpc.common.GrpcError;
import io.vertx.grpc.common.GrpcErrorException;
import io.vertx.grpc.common.GrpcStatus;
import io.vertx.grpc.common.MessageSizeOverflowException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import javax.net.ssl.SSLException;

/**
 * Classifies a failed attempt. A write counts as possibly applied unless the error is known to
 * occur before the write is proposed to Raft.
 *
 * @param reason the reason reported to the caller if this is the last attempt of a read
 * @param mayBeApplied whether a write may have taken effect despite the failure
 */
record AttemptFailure(
    Endpoint endpoint, Throwable cause, Remedy remedy, Reason reason, boolean mayBeApplied) {

  enum Remedy {
    NONE,
    RETRY,
    /** The member is overloaded, so a prompt retry needs the {@link RetryBudget}. */
    RETRY_WITHIN_BUDGET,
    OTHER_MEMBER,
    NEW_TOKEN
  }

  private static final Map<String, EtcdError> BY_TEXT =
      Arrays.stream(EtcdError.values())
          .collect(Collectors.toMap(EtcdError::text, Function.identity(), (first, same) -> first));

  private record Classification(Remedy remedy, Reason reason, boolean mayBeApplied) {
    static final Classification UNRECOGNIZED =
        new Classification(Remedy.NONE, Reason.REFUSED, true);

    static Classification rejected(Reason reason) {
      return new Classification(Remedy.NONE, reason, false);
    }

    static Classification notApplied(Remedy remedy) {
      return new Classification(remedy, Reason.UNAVAILABLE, false);
    }

    static Classification unknown(Remedy remedy) {
      return new Classification(remedy, Reason.UNAVAILABLE, true);
    }
  }

  static AttemptFailure of(Endpoint endpoint, Throwable cause, boolean sent) {
    Classification classification =
        sent ? classify(cause) : Classification.notApplied(Remedy.RETRY);
    return new AttemptFailure(
        endpoint, cause, classification.remedy, classification.reason, classification.mayBeApplied);
  }

  private static Classification classify(Throwable cause) {
    if (isReplicaFull(cause)) {
      return classify(MooringError.REPLICA_FULL);
    }
    if (cause instanceof StatusException status) {
      EtcdError etcdError = BY_TEXT.get(status.text());
      return etcdError == null ? classify(status.code(), status.text()) : classify(etcdError);
    }
    if (cause instanceof MessageSizeOverflowException) {
      return new Classification(Remedy.NONE, Reason.LIMIT_EXCEEDED, true);
    }
    if (isRefusedStream(cause)) {
      return Classification.unknown(Remedy.OTHER_MEMBER); // it may come from a proxy
    }
    return Classification.unknown(Remedy.RETRY);
  }

  private static Classification classify(EtcdError error) {
    return switch (error) {
      case NO_LEADER, LEARNER_UNSUPPORTED, NOT_CAPABLE ->
          Classification.notApplied(Remedy.OTHER_MEMBER);
      case TOO_MANY_REQUESTS -> Classification.notApplied(Remedy.RETRY_WITHIN_BUDGET);
      case PROPOSAL_DROPPED, NOT_PRIMARY_LESSOR, UNHEALTHY_CLUSTER ->
          Classification.notApplied(Remedy.RETRY);
      case INVALID_TOKEN, OLD_AUTH_REVISION, USER_EMPTY ->
          new Classification(Remedy.NEW_TOKEN, Reason.UNAUTHENTICATED, false);
      case LEADER_CHANGED, TIMEOUT_LEADER_FAIL, TRANSFER_TIMEOUT ->
          Classification.unknown(Remedy.RETRY);
      case AUTH_FAILED, NO_PASSWORD_USER -> Classification.rejected(Reason.UNAUTHENTICATED);
      case COMPACTED -> Classification.rejected(Reason.COMPACTED);
      case NO_SPACE -> Classification.rejected(Reason.NO_SPACE);
      case KEY_NOT_FOUND,
          USER_NOT_FOUND,
          ROLE_NOT_FOUND,
          ROLE_NOT_GRANTED,
          PERMISSION_NOT_GRANTED ->
          Classification.rejected(Reason.NOT_FOUND);
      case LEASE_EXISTS, USER_EXISTS, ROLE_EXISTS, MEMBER_EXISTS, PEER_URL_EXISTS ->
          Classification.rejected(Reason.ALREADY_EXISTS);
      case PASSWORD_TOO_LONG -> Classification.rejected(Reason.INVALID_REQUEST);
      case NOT_ENOUGH_STARTED, VERIFY_ONLY, CORRUPT_CLUSTER ->
          Classification.rejected(Reason.REFUSED);
      default -> classify(error.code().number(), error.text());
    };
  }

  private static Classification classify(int code, String text) {
    GrpcStatus status = GrpcStatus.valueOf(code);
    return switch (status == null ? GrpcStatus.UNKNOWN : status) {
      case INVALID_ARGUMENT, OUT_OF_RANGE -> Classification.rejected(Reason.INVALID_REQUEST);
      case NOT_FOUND -> Classification.rejected(Reason.NOT_FOUND);
      case ALREADY_EXISTS -> Classification.rejected(Reason.ALREADY_EXISTS);
      case PERMISSION_DENIED -> Classification.rejected(Reason.PERMISSION_DENIED);
      case UNAUTHENTICATED -> Classification.rejected(Reason.UNAUTHENTICATED);
      case FAILED_PRECONDITION, UNIMPLEMENTED -> Classification.rejected(Reason.REFUSED);
      case RESOURCE_EXHAUSTED ->
          MooringError.of(text).map(AttemptFailure::classify).orElse(Classification.UNRECOGNIZED);
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED -> Classification.unknown(Remedy.OTHER_MEMBER);
      default ->
          // etcd passes through Go context errors when a member stops.
          text.isEmpty() || text.contains("context ")
              ? Classification.unknown(Remedy.RETRY)
              : Classification.UNRECOGNIZED;
    };
  }

  private static Classification classify(MooringError error) {
    return switch (error) {
      case MESSAGE_TOO_LARGE, DECOMPRESSED_TOO_LARGE ->
          Classification.rejected(Reason.INVALID_REQUEST);
      case NO_DISK_SPACE, TOO_LITTLE_SPACE, QUOTA_EXCEEDED ->
          Classification.rejected(Reason.NO_SPACE);
      case REVISION_SKIPPED -> Classification.rejected(Reason.COMPACTED);
      case REPLICA_FULL -> Classification.notApplied(Remedy.OTHER_MEMBER);
      case TOO_MANY_LARGE_REQUESTS, TOO_MANY_REPLY_BYTES, TOO_MANY_WATCHERS, WRITE_RATE_EXCEEDED ->
          Classification.notApplied(Remedy.RETRY_WITHIN_BUDGET);
    };
  }

  static boolean isRefusedStream(Throwable cause) {
    // Only HTTP/2's REFUSED_STREAM maps to this error.
    return cause instanceof GrpcErrorException reset && reset.error() == GrpcError.UNAVAILABLE;
  }

  static boolean isReplicaFull(Throwable cause) {
    return cause instanceof StatusException status
        && MooringError.of(status.text()).orElse(null) == MooringError.REPLICA_FULL;
  }

  /** Returns whether a call failed for lack of a response, as opposed to being rejected. */
  static boolean isNoResponse(Throwable error) {
    return Transport.unwrap(error) instanceof MooringException failure
        && (failure.reason() == Reason.UNAVAILABLE || failure.reason() == Reason.OUTCOME_UNKNOWN);
  }

  MooringException exception() {
    return new MooringException(reason, toString(), cause);
  }

  /** Describes the member and the cause for an operator. */
  @Override
  public String toString() {
    return endpoint + ": " + describe(cause, endpoint.secure()).replaceAll("\\p{Cntrl}", "?");
  }

  private static String describe(Throwable cause, boolean secure) {
    Throwable root = cause;
    boolean tls = cause instanceof SSLException;
    while (root.getCause() != null) {
      root = root.getCause();
      tls |= root instanceof SSLException;
    }
    String text = root.getMessage() == null ? root.getClass().getSimpleName() : root.getMessage();
    if (root instanceof UnknownHostException) {
      return "cannot resolve " + text;
    }
    if (root instanceof ConnectTimeoutException) {
      return "connection timed out";
    }
    if (root instanceof MessageSizeOverflowException overflow) {
      return "the response size (" + overflow.messageSize() + " bytes) exceeds maxResponseBytes";
    }
    if (text.startsWith("not an SSL/TLS record")) {
      return "TLS failed: the port does not use TLS";
    }
    if (tls) {
      return "TLS failed: " + text;
    }
    if (text.contains("Connection refused")) {
      return "connection refused";
    }
    if (root instanceof HttpClosedException || root instanceof ClosedChannelException) {
      return "the connection was closed";
    }
    return !secure && text.contains("SETTINGS")
        ? "the endpoint does not support plaintext HTTP/2; the port may need TLS"
        : text;
  }
}
