package io.mooring.it.cluster;

import io.grpc.Status;
import io.mooring.check.Operation.Outcome;

/** Derives from a gRPC status whether the call took effect. */
final class Outcomes {

  private Outcomes() {}

  /**
   * Returns the outcome that a status stands for (rule P7 in docs/reference/guarantees.md). For the
   * codes listed as unknown, the call may or may not have been applied. The only exception is one
   * text that the server sends before it has done anything. All other errors mean "not applied".
   */
  static Outcome of(Status status) {
    return switch (status.getCode()) {
      case OK -> Outcome.DONE;
      case UNKNOWN ->
          "etcdserver: too many requests".equals(status.getDescription())
              ? Outcome.FAILED
              : Outcome.UNKNOWN;
      case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL, ABORTED, DATA_LOSS ->
          Outcome.UNKNOWN;
      default -> Outcome.FAILED;
    };
  }
}
