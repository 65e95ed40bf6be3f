package io.mooring.net.grpc;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.RangeRequest;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Refuses the calls that a learner does not serve, because its data may be far behind. A learner
 * serves only its own status, serializable ranges and backups, as in etcd
 * (server/etcdserver/api/v3rpc/interceptor.go).
 *
 * <p>This check comes before all others except the decoding of the message. Any client loop.
 */
public final class LearnerGuard {

  private static final String STATUS = "/etcdserverpb.Maintenance/Status";
  private static final String SNAPSHOT = "/etcdserverpb.Maintenance/Snapshot";

  private final BooleanSupplier isLearner;

  /**
   * Creates the guard of a member.
   *
   * @param isLearner whether this member is a learner now; called for every call, on any client
   *     loop, must not block
   */
  public LearnerGuard(BooleanSupplier isLearner) {
    this.isLearner = isLearner;
  }

  /** Returns why a unary call is refused, or null. */
  @Nullable WireError unary(String path, Object request) {
    boolean served =
        !isLearner.getAsBoolean()
            || path.equals(STATUS)
            || (request instanceof RangeRequest range && range.getSerializable());
    return served ? null : EtcdError.LEARNER_UNSUPPORTED;
  }

  /** Returns why a streaming call is refused, or null. */
  @Nullable WireError stream(String path) {
    boolean served = !isLearner.getAsBoolean() || path.equals(SNAPSHOT);
    return served ? null : EtcdError.LEARNER_UNSUPPORTED;
  }
}
