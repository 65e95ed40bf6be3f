package io.mooring.machine;

import com.google.protobuf.ByteString;
import com.google.protobuf.Empty;
import com.google.protobuf.MessageLite;
import io.mooring.api.error.WireError;
import io.mooring.api.storage.PinRegistry;
import io.mooring.machine.mvcc.DeferredReads;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one command.
 *
 * @param revision the store revision for the response header
 * @param response the response without its header, or {@link Empty} for commands that only members
 *     send. Null if the command was rejected, or if parts of the response remain to be read
 * @param rejection why the command was rejected, or null if it was executed
 * @param deferred the incomplete response and the reads that will complete it; null if the response
 *     is complete
 * @param pin keeps the revisions that {@code deferred} needs readable. The reader closes it. If the
 *     caller is gone and nothing is read, the pin expires at its deadline
 * @param newlyLeased the existing keys that had no lease until this command attached one
 */
public record Outcome(
    long revision,
    @Nullable MessageLite response,
    @Nullable WireError rejection,
    @Nullable DeferredReads deferred,
    PinRegistry.@Nullable Pin pin,
    List<ByteString> newlyLeased) {

  /** Returns the outcome of a command that was executed. */
  public static Outcome done(long revision, MessageLite response) {
    return new Outcome(revision, response, null, null, null, List.of());
  }

  /**
   * Returns the outcome of a command that has no response, whether it was executed or was a no-op.
   */
  public static Outcome done(long revision) {
    return new Outcome(revision, Empty.getDefaultInstance(), null, null, null, List.of());
  }

  /** Returns the outcome of a rejected command, which changed nothing but the applied index. */
  public static Outcome rejected(long revision, WireError rejection) {
    return new Outcome(revision, null, rejection, null, null, List.of());
  }

  /** Returns the outcome of a command that was executed, but whose response is incomplete. */
  static Outcome doneDeferred(long revision, DeferredReads deferred) {
    return new Outcome(revision, null, null, deferred, null, List.of());
  }

  /** Returns a copy with a pin on the revisions that remain to be read. */
  public Outcome withPin(PinRegistry.Pin newPin) {
    return new Outcome(revision, response, rejection, deferred, newPin, newlyLeased);
  }

  /** Returns a copy with the given {@link #newlyLeased} keys. */
  Outcome withNewlyLeased(List<ByteString> keys) {
    return keys.isEmpty() ? this : new Outcome(revision, response, rejection, deferred, pin, keys);
  }
}
