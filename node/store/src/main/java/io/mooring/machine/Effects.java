package io.mooring.machine;

import io.mooring.api.internalpb.IssueToken;
import io.mooring.machine.mvcc.ChangeSink;
import org.jspecify.annotations.Nullable;

/**
 * Receives every change that commands make, in order, on the apply thread. It only observes: what
 * an implementation does with a change never influences the state.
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
            long revision, byte[] key, byte[] payload, byte @Nullable [] previous, boolean known) {}

        @Override
        public void delete(long revision, byte[] key, byte @Nullable [] previous, boolean known) {}

        @Override
        public void leaseGranted(long leaseId, long ttlSeconds) {}

        @Override
        public void leaseRevoked(long leaseId) {}

        @Override
        public void leaseCheckpointed(long leaseId, long remainingSeconds) {}
      };

  /** A lease was granted. */
  void leaseGranted(long leaseId, long ttlSeconds);

  /** A lease was revoked, and its keys were deleted. */
  void leaseRevoked(long leaseId);

  /** A remaining TTL was replicated; after a renewal it is the whole TTL again. */
  void leaseCheckpointed(long leaseId, long remainingSeconds);

  /**
   * A token was issued. Tokens are not part of the state: each member keeps them in memory.
   *
   * @param index log index of the command
   * @param authRevision revision of the auth tables at that moment
   */
  default void tokenIssued(long index, IssueToken token, long authRevision) {}
}
