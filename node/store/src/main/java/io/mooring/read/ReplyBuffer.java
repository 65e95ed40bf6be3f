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
import io.mooring.eventloop.Holder;
import io.mooring.machine.mvcc.RangeResult;
import io.mooring.machine.mvcc.RangeSink;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * One encoded reply message on its way from a reader or a service to the socket, together with the
 * memory that it holds. The reply to a read counts for its {@link Holder}. A sixteenth of the
 * account is kept for the replies to writes, so that reads alone cannot use up what a write needs
 * for its reply.
 *
 * <p>A large range is encoded piece by piece, and {@link #reserve()} extends the share as the reply
 * grows. Stored key-values are already encoded, so a {@code RangeResponse} is their concatenation:
 *
 * <pre>
 * | 0a header | 12, length, key-value | … | 18 more | 20 count |
 * </pre>
 *
 * <p>The buffer has one owner at a time: the reader, then the service, then the gRPC call. The last
 * owner closes it when the bytes have been written or never will be, which returns the share. One
 * thread at a time; closing may happen on any thread.
 */
public final class ReplyBuffer implements RangeSink, AutoCloseable {

  /** Refuses a read, or a write before it is proposed, while replies have no memory left. */
  public static final WireError REFUSAL = MooringError.TOO_MANY_REPLY_BYTES.error();

  /**
   * Answers a write that was applied, but whose reply did not fit or could not be read in time. The
   * text differs from {@link #REFUSAL} because the client must not take the write for refused.
   */
  public static final WireError WRITTEN =
      new TransportError(
          Code.RESOURCE_EXHAUSTED,
          "mooring: the write was applied, but its response is too large to return");

  /** Replies up to this size count as a part of their call, which keeps them off the account. */
  public static final int FREE_BYTES = 4 << 10;

  /** The part of the account that reads may use. */
  static final double READS_FRACTION = 15.0 / 16;

  private WireBuffer bytes;
  private final @Nullable MemoryAccount budget;

  /** Null if the reply answers a write, which is applied and may use all of the budget. */
  private @Nullable Holder reader;

  private @Nullable Runnable onClose;
  private long reservedBytes;
  private int keyValueCount;

  private ReplyBuffer(
      WireBuffer bytes,
      @Nullable MemoryAccount budget,
      @Nullable Holder reader,
      @Nullable Runnable onClose) {
    this.bytes = bytes;
    this.budget = budget;
    this.reader = reader;
    this.onClose = onClose;
  }

  /** Encodes a small message, which takes no part in the budget. */
  public static ReplyBuffer of(MessageLite message) {
    WireBuffer bytes = new WireBuffer(message.getSerializedSize());
    bytes.message(message);
    return new ReplyBuffer(bytes, null, null, null);
  }

  /** Takes over an encoded message that takes no part in the budget. */
  public static ReplyBuffer of(WireBuffer bytes) {
    return new ReplyBuffer(bytes, null, null, null);
  }

  /**
   * Takes over an encoded message whose size its sender limits by other means than the budget.
   *
   * @param onClose runs once, on any thread, when the bytes have been written or never will be
   */
  public static ReplyBuffer of(WireBuffer bytes, Runnable onClose) {
    return new ReplyBuffer(bytes, null, null, onClose);
  }

  /** Takes over what is encoded of the reply to a read; nothing is reserved yet. */
  public static ReplyBuffer toRead(WireBuffer bytes, MemoryAccount budget, Holder reader) {
    return new ReplyBuffer(bytes, budget, reader, null);
  }

  /** Takes over what is encoded of the reply to a write; nothing is reserved yet. */
  public static ReplyBuffer toWrite(WireBuffer bytes, MemoryAccount budget) {
    return new ReplyBuffer(bytes, budget, null, null);
  }

  /** The encoded message. */
  public WireBuffer bytes() {
    return bytes;
  }

  /** Bytes encoded so far. */
  public int size() {
    return bytes.size();
  }

  /** Appends a key-value to a {@code RangeResponse}. */
  @Override
  public void keyValue(ByteBuffer encoded) {
    bytes.bytesField(RangeResponse.KVS_FIELD_NUMBER, encoded);
    keyValueCount++;
  }

  /** Key-values appended so far. */
  int keyValueCount() {
    return keyValueCount;
  }

  /** Appends the fields that follow the key-values of a {@code RangeResponse}. */
  void endRange(RangeResult result) {
    bytes.boolField(RangeResponse.MORE_FIELD_NUMBER, result.more());
    bytes.int64Field(RangeResponse.COUNT_FIELD_NUMBER, result.count());
  }

  /** Makes the message the only field of an enclosing message. Nothing is copied. */
  void encloseInField(int number) {
    WireBuffer enclosing = new WireBuffer(16);
    enclosing.delimited(number, bytes.size());
    enclosing.take(bytes);
    bytes = enclosing;
  }

  /**
   * Extends the share to all that is encoded so far.
   *
   * @return false when the budget has too little left; the caller then closes the buffer
   */
  public boolean reserve() {
    return reserve(bytes.size());
  }

  /**
   * Extends the share to a total that includes bytes held outside this buffer, such as key-values
   * that wait to be sorted. Small replies are not counted.
   */
  boolean reserve(long totalBytes) {
    long missingBytes = totalBytes - reservedBytes;
    if (budget == null || totalBytes <= FREE_BYTES || missingBytes <= 0) {
      return true;
    }
    boolean reserved =
        reader == null ? budget.tryAcquire(missingBytes) : tryAcquire(budget, reader, missingBytes);
    if (reserved) {
      reservedBytes = totalBytes;
    }
    return reserved;
  }

  /**
   * Like {@link #reserve(long)}, but an empty budget accepts any size. For a reply that cannot be
   * split and whose size is bounded by other means. Nothing may be reserved yet.
   */
  boolean reserveOrFirst(long totalBytes) {
    if (budget != null
        && totalBytes > FREE_BYTES
        && budget.usedBytes() == 0
        && budget.tryAcquireOrFirst(totalBytes)) {
      reader = null; // it may exceed the client's share, so it counts as the member's
      reservedBytes = totalBytes;
      return true;
    }
    return reserve(totalBytes);
  }

  /** Acquires memory for a read, or records its refusal. */
  static boolean tryAcquire(MemoryAccount budget, Holder reader, long bytes) {
    boolean acquired = reader.tryAcquireReply(budget, bytes, READS_FRACTION);
    if (!acquired) {
      reader.refused(BackPressure.Reason.REPLIES);
    }
    return acquired;
  }

  /** Counts the whole reply to a write even if the budget is exceeded: it must not be refused. */
  public void reserveAlways() {
    Check.that(reader == null, "the reply to a read can be refused");
    long missingBytes = bytes.size() - reservedBytes;
    if (budget != null && bytes.size() > FREE_BYTES && missingBytes > 0) {
      budget.acquire(missingBytes);
      reservedBytes = bytes.size();
    }
  }

  /** The account in which the reply counts; null if it counts in none. */
  public @Nullable MemoryAccount account() {
    return reservedBytes > 0 ? budget : null;
  }

  /** Whether {@link #close} has an effect, so that a small reply needs no callback. */
  public boolean needsClose() {
    return reservedBytes > 0 || onClose != null || bytes.hasBorrowed();
  }

  /** Closes the buffer after a write has failed, whose connection may still read the bytes. */
  public void abandon() {
    bytes.forget();
    close();
  }

  /**
   * Returns the share of the budget, and lets other replies reuse the memory. Further calls have no
   * effect.
   */
  @Override
  public void close() {
    bytes.recycle();
    if (budget != null && reservedBytes > 0) {
      long returnedBytes = reservedBytes;
      reservedBytes = 0;
      (reader == null ? Holder.MEMBER : reader).release(budget, returnedBytes);
    }
    if (onClose != null) {
      Runnable action = onClose;
      onClose = null;
      action.run();
    }
  }
}
