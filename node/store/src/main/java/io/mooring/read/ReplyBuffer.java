package io.mooring.read;

import com.google.protobuf.MessageLite;
import io.mooring.api.error.Code;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.TransportError;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.base.BackPressure;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.eventloop.ClientIdentity;
import io.mooring.machine.mvcc.RangeResult;
import io.mooring.machine.mvcc.RangeSink;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * An encoded response message on its way from a reader or service to the socket, together with its
 * memory reservation. A read's response is charged to its {@link ClientIdentity}. One sixteenth of
 * the account is set aside for write responses, so that reads cannot exhaust the memory that a
 * write needs for its response.
 *
 * <p>A large range is encoded incrementally, and {@link #reserve()} extends the reservation as the
 * response grows. Stored key-values are already encoded, so a {@code RangeResponse} simply
 * concatenates them:
 *
 * <pre>
 * | 0a header | 12, length, key-value | … | 18 more | 20 count |
 * </pre>
 *
 * <p>The buffer has one owner at a time: first the reader, then the service, and then the gRPC
 * call. The last owner closes it once the bytes have been written or never will be, which releases
 * the reservation. Only one thread may use it at a time, but any thread may close it.
 */
public final class ReplyBuffer implements RangeSink, AutoCloseable {

  /**
   * Rejects a read, or a write that has not been proposed yet, while the memory for responses is
   * exhausted.
   */
  public static final WireError TOO_MANY_REPLY_BYTES = MooringError.TOO_MANY_REPLY_BYTES.error();

  /**
   * The error for a write that was applied, but whose response did not fit or could not be read in
   * time. Its text differs from {@link #TOO_MANY_REPLY_BYTES}, because the client must not conclude
   * that the write was rejected.
   */
  public static final WireError WRITE_APPLIED =
      new TransportError(
          Code.RESOURCE_EXHAUSTED,
          "mooring: the write was applied, but its response is too large to return");

  /**
   * Responses up to this size are covered by their call's memory, so they never touch the account.
   */
  public static final int MAX_UNCHARGED_BYTES = 4 << 10;

  /** The fraction of the account that reads may use. */
  static final double MAX_READ_FRACTION = 15.0 / 16;

  private WireBuffer bytes;
  private final @Nullable MemoryAccount budget;

  /**
   * The client that the response is charged to. Null for the response to a write, which has already
   * been applied and may use the whole budget.
   */
  private @Nullable ClientIdentity client;

  private @Nullable Runnable onClose;
  private long reservedBytes;
  private int keyValueCount;

  private ReplyBuffer(
      WireBuffer bytes,
      @Nullable MemoryAccount budget,
      @Nullable ClientIdentity client,
      @Nullable Runnable onClose) {
    this.bytes = bytes;
    this.budget = budget;
    this.client = client;
    this.onClose = onClose;
  }

  /** Encodes a small message that is not charged to the budget. */
  public static ReplyBuffer of(MessageLite message) {
    WireBuffer bytes = new WireBuffer(message.getSerializedSize());
    bytes.writeMessage(message);
    return new ReplyBuffer(bytes, null, null, null);
  }

  /** Takes ownership of an encoded message that is not charged to the budget. */
  public static ReplyBuffer of(WireBuffer bytes) {
    return new ReplyBuffer(bytes, null, null, null);
  }

  /**
   * Takes ownership of an encoded message whose size the sender limits by some means other than the
   * budget.
   *
   * @param onClose runs once, on any thread, when the bytes have been written or never will be
   */
  public static ReplyBuffer of(WireBuffer bytes, Runnable onClose) {
    return new ReplyBuffer(bytes, null, null, onClose);
  }

  /** Takes ownership of a read's partially encoded response. Nothing is reserved yet. */
  public static ReplyBuffer forRead(WireBuffer bytes, MemoryAccount budget, ClientIdentity client) {
    return new ReplyBuffer(bytes, budget, client, null);
  }

  /** Takes ownership of a write's partially encoded response. Nothing is reserved yet. */
  public static ReplyBuffer forWrite(WireBuffer bytes, MemoryAccount budget) {
    return new ReplyBuffer(bytes, budget, null, null);
  }

  /** Returns the encoded message. */
  public WireBuffer bytes() {
    return bytes;
  }

  /** Returns the number of bytes encoded so far. */
  public int size() {
    return bytes.size();
  }

  /** Appends a key-value to a {@code RangeResponse}. */
  @Override
  public void onKeyValue(ByteBuffer encoded) {
    bytes.writeBytesField(RangeResponse.KVS_FIELD_NUMBER, encoded);
    keyValueCount++;
  }

  /** Returns the number of key-values appended so far. */
  int keyValueCount() {
    return keyValueCount;
  }

  /** Appends the fields that follow the key-values of a {@code RangeResponse}. */
  void endRange(RangeResult result) {
    bytes.writeBoolField(RangeResponse.MORE_FIELD_NUMBER, result.more());
    bytes.writeInt64Field(RangeResponse.COUNT_FIELD_NUMBER, result.count());
  }

  /** Wraps the message as the only field of an enclosing message, without copying. */
  void wrapInField(int number) {
    WireBuffer enclosing = new WireBuffer(16);
    enclosing.beginDelimitedField(number, bytes.size());
    enclosing.transferFrom(bytes);
    bytes = enclosing;
  }

  /**
   * Extends the reservation to cover everything encoded so far.
   *
   * @return false if the budget is insufficient, in which case the caller must close the buffer
   */
  public boolean reserve() {
    return reserve(bytes.size());
  }

  /**
   * Extends the reservation to a total that includes bytes held outside this buffer, such as
   * key-values waiting to be sorted. Small responses are not charged.
   */
  boolean reserve(long totalBytes) {
    long missingBytes = totalBytes - reservedBytes;
    if (budget == null || totalBytes <= MAX_UNCHARGED_BYTES || missingBytes <= 0) {
      return true;
    }
    boolean reserved =
        client == null ? budget.tryAcquire(missingBytes) : tryAcquire(budget, client, missingBytes);
    if (reserved) {
      reservedBytes = totalBytes;
    }
    return reserved;
  }

  /**
   * Like {@link #reserve(long)}, but admits any size if the budget is entirely unused. For a
   * response that cannot be split and whose size is bounded by other means. This must be the
   * buffer's first reservation.
   */
  boolean reserveOrIfEmpty(long totalBytes) {
    if (budget != null
        && totalBytes > MAX_UNCHARGED_BYTES
        && budget.usedBytes() == 0
        && budget.tryAcquireOrIfEmpty(totalBytes)) {
      client = null; // may exceed the client's share, so charge the member
      reservedBytes = totalBytes;
      return true;
    }
    return reserve(totalBytes);
  }

  /** Acquires memory for a read, and records a rejection if that fails. */
  static boolean tryAcquire(MemoryAccount budget, ClientIdentity client, long bytes) {
    boolean acquired = client.tryAcquireReply(budget, bytes, MAX_READ_FRACTION);
    if (!acquired) {
      client.recordRejection(BackPressure.Reason.REPLIES);
    }
    return acquired;
  }

  /**
   * Charges the whole response even if that exceeds the budget, for a response that must not be
   * rejected. The buffer must come from {@link #forWrite}.
   */
  public void reserveAlways() {
    Check.that(client == null, "a read's response must not bypass the budget");
    long missingBytes = bytes.size() - reservedBytes;
    if (budget != null && bytes.size() > MAX_UNCHARGED_BYTES && missingBytes > 0) {
      budget.acquire(missingBytes);
      reservedBytes = bytes.size();
    }
  }

  /** Returns the account that the response is charged to, or null if nothing is reserved. */
  public @Nullable MemoryAccount account() {
    return reservedBytes > 0 ? budget : null;
  }

  /**
   * Returns whether {@link #close} would have any effect. If not, as for a small response, no
   * callback is needed.
   */
  public boolean needsClose() {
    return reservedBytes > 0 || onClose != null || bytes.hasPooledChunks();
  }

  /**
   * Closes the buffer after a failed socket write, without recycling its memory, which the
   * connection may still read.
   */
  public void abandon() {
    bytes.abandon();
    close();
  }

  /** Releases the reservation, and recycles the memory for other responses. Idempotent. */
  @Override
  public void close() {
    bytes.recycle();
    if (budget != null && reservedBytes > 0) {
      long returnedBytes = reservedBytes;
      reservedBytes = 0;
      (client == null ? ClientIdentity.MEMBER : client).release(budget, returnedBytes);
    }
    if (onClose != null) {
      Runnable action = onClose;
      onClose = null;
      action.run();
    }
  }
}
