package io.mooring.machine;

import io.mooring.api.internalpb.IssueToken;
import io.mooring.machine.mvcc.ChangeSink;
import org.jspecify.annotations.Nullable;

/**
 * Receives every change that commands make, in order, on the apply thread. It is only an observer:
 * nothing that an implementation does affects the replicated state.
 */
public interface Effects extends ChangeSink {

  /** Ignores all changes. */
  Effects NONE =
      new Effects() {
        @Override
        public boolean wantsPrevious() {
          return false;
        }

        @Override
        public void put(
            long revision,
            byte[] key,
            byte[] payload,
            byte @Nullable [] previous,
            boolean previousKnown) {}

        @Override
        public void delete(
            long revision, byte[] key, byte @Nullable [] previous, boolean previousKnown) {}

        @Override
        public void onLeaseGranted(long leaseId, long ttlSeconds) {}

        @Override
        public void onLeaseRevoked(long leaseId) {}

        @Override
        public void onLeaseCheckpointed(long leaseId, long remainingSeconds) {}
      };

  /** Called when a lease has been granted. */
  void onLeaseGranted(long leaseId, long ttlSeconds);

  /** Called when a lease has been revoked and its keys deleted. */
  void onLeaseRevoked(long leaseId);

  /**
   * Called when a lease has been checkpointed. If a renewal cleared the checkpoint, {@code
   * remainingSeconds} is the full TTL.
   */
  void onLeaseCheckpointed(long leaseId, long remainingSeconds);

  /** Called when a key has been attached to a lease. */
  default void onKeyAttached(long leaseId) {}

  /**
   * Called when a token has been issued. Tokens are not part of the replicated state; each member
   * keeps them in memory.
   *
   * @param index the command's log index
   * @param authRevision the auth revision at that index
   */
  default void onTokenIssued(long index, IssueToken token, long authRevision) {}
}
