package io.mooring.net.grpc;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.RangeRequest;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the calls that a learner does not serve, because its data may be far behind. As in etcd
 * (server/etcdserver/api/v3rpc/interceptor.go), a learner serves only its own status, serializable
 * ranges and backups.
 *
 * <p>Only message decoding precedes this check. May be called from any client event loop.
 */
public final class LearnerGuard {

  private static final String STATUS = "/etcdserverpb.Maintenance/Status";
  private static final String SNAPSHOT = "/etcdserverpb.Maintenance/Snapshot";

  private final BooleanSupplier isLearner;

  /**
   * Creates a member's guard.
   *
   * @param isLearner whether this member is currently a learner; called for every call, on any
   *     client event loop, and must not block
   */
  public LearnerGuard(BooleanSupplier isLearner) {
    this.isLearner = isLearner;
  }

  /** Returns the error with which to reject a unary call, or null. */
  @Nullable WireError checkUnary(String path, Object request) {
    boolean served =
        !isLearner.getAsBoolean()
            || path.equals(STATUS)
            || (request instanceof RangeRequest range && range.getSerializable());
    return served ? null : EtcdError.LEARNER_UNSUPPORTED;
  }

  /** Returns the error with which to reject a streaming call, or null. */
  @Nullable WireError checkStream(String path) {
    boolean served = !isLearner.getAsBoolean() || path.equals(SNAPSHOT);
    return served ? null : EtcdError.LEARNER_UNSUPPORTED;
  }
}
