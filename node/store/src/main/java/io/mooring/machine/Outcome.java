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
 * @param revision the store revision for the header of the reply
 * @param response the reply without its header; null if the command was refused, or if parts of the
 *     reply are still to be read; {@link Empty} for commands that only members send
 * @param refusal why the command changed nothing; null if it was carried out
 * @param deferred the parts of the reply that are still to be read, together with the rest of it;
 *     null if the reply is complete
 * @param pin keeps the revisions for {@code deferred} readable. The reader closes it; if the caller
 *     is gone and nothing is read, the pin's deadline ends it
 * @param newlyLeased the keys that existed without a lease, and that the command has put with one
 */
public record Outcome(
    long revision,
    @Nullable MessageLite response,
    @Nullable WireError refusal,
    @Nullable DeferredReads deferred,
    PinRegistry.@Nullable Pin pin,
    List<ByteString> newlyLeased) {

  /** Returns the outcome of a command that was carried out. */
  public static Outcome done(long revision, MessageLite response) {
    return new Outcome(revision, response, null, null, null, List.of());
  }

  /**
   * Returns the outcome of a command without a reply, which was carried out or had nothing to do.
   */
  public static Outcome done(long revision) {
    return new Outcome(revision, Empty.getDefaultInstance(), null, null, null, List.of());
  }

  /** Returns the outcome of a command that changed nothing but the applied index. */
  public static Outcome refused(long revision, WireError refusal) {
    return new Outcome(revision, null, refusal, null, null, List.of());
  }

  /** Returns the outcome of a command that was carried out, but whose reply is not complete. */
  static Outcome doneDeferred(long revision, DeferredReads deferred) {
    return new Outcome(revision, null, null, deferred, null, List.of());
  }

  /** Returns this outcome with a pin on the revisions that are still to be read. */
  public Outcome pinned(PinRegistry.Pin held) {
    return new Outcome(revision, response, refusal, deferred, held, newlyLeased);
  }

  /** Returns this outcome with its {@link #newlyLeased} keys. */
  Outcome withNewlyLeased(List<ByteString> keys) {
    return keys.isEmpty() ? this : new Outcome(revision, response, refusal, deferred, pin, keys);
  }
}
