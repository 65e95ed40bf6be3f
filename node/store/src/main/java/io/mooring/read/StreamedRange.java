package io.mooring.read;

import io.mooring.api.error.EtcdError;
import io.mooring.api.etcdserverpb.RangeStreamResponse;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Snapshot;
import io.mooring.base.Check;
import io.mooring.base.MemoryAccount;
import io.mooring.base.WireBuffer;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyValueCodec;
import io.mooring.machine.mvcc.PartitionedSort;
import io.mooring.machine.mvcc.RangeQuery;
import io.mooring.machine.mvcc.RangeResult;
import io.mooring.machine.mvcc.RangeScan;
import io.mooring.machine.mvcc.RangeSink;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A range whose response is streamed in chunks, all at the same revision.
 *
 * <p>Each chunk is read from its own engine snapshot, so a slow client holds no snapshot between
 * chunks. A pin keeps the revision readable for {@link #PIN_NS}. After that, compaction may remove
 * the revision. As in etcd, the stream then fails with {@link EtcdError#COMPACTED} after the chunks
 * already sent.
 *
 * <p>The first chunk has ten keys, and later chunks grow or shrink toward a target size in bytes.
 * Whatever the options, the chunks add up to the same response as a unary range, with the header,
 * {@code more} and {@code count} in the last chunk. A range that is not in key order is sorted in
 * parts. One part stays in memory between chunks, and counts toward the response budget.
 *
 * <p>Chunks are read sequentially on reader threads. {@link #close} may be called on any thread at
 * any time.
 */
public final class StreamedRange implements AutoCloseable {

  /** How long a stream protects its revision from compaction. */
  public static final long PIN_NS = 60_000_000_000L;

  /** A chunk relies on the pin only if the pin has at least this much time left. */
  private static final long PIN_MARGIN_NS = 5_000_000_000L;

  private static final long FIRST_CHUNK_KEYS = 10;
  private static final int INITIAL_BUFFER_BYTES = 4 << 10;

  /** The memory for one part of a sorted range: about 40,000 keys, or fewer with values. */
  private static final long SORTED_PART_BYTES = 8 << 20;

  private final RangeReader.Request request;
  private final RangeQuery query;
  private final long atRevision;
  private final PinRegistry.Pin pin;
  private final long pinUntilNs;
  private final int chunkBytes;
  private final MemoryAccount budget;
  private final HeaderWriter headers;

  /** Null for a range that needs no sorting. */
  private final @Nullable PartitionedSort partitionedSort;

  /** The bytes of the response budget that a sorted range's current part holds between chunks. */
  private final AtomicLong heldBytes = new AtomicLong();

  private volatile boolean closed;

  /** The first key of the next chunk. */
  private byte[] nextKey;

  private long sentKeyCount;
  private long keysPerChunk = FIRST_CHUNK_KEYS;
  private boolean done;

  StreamedRange(
      RangeReader.Request request,
      PinRegistry.Pin pin,
      long pinUntilNs,
      int chunkBytes,
      MemoryAccount budget,
      HeaderWriter headers) {
    this.request = request;
    this.query = request.query();
    this.atRevision = request.atRevision();
    this.pin = pin;
    this.pinUntilNs = pinUntilNs;
    this.chunkBytes = chunkBytes;
    this.budget = budget;
    this.headers = headers;
    this.nextKey = query.keys().from();
    this.partitionedSort =
        query.needsSort() && !query.countOnly()
            ? new PartitionedSort(query, atRevision, SORTED_PART_BYTES)
            : null;
  }

  /** One encoded {@code RangeStreamResponse}, which the receiver owns. */
  public record Chunk(ReplyBuffer reply, boolean last) {}

  /**
   * Reads the next chunk. Runs on a reader thread.
   *
   * @throws io.mooring.api.error.EtcdException if the revision has been compacted, or the response
   *     budget is exhausted
   */
  Chunk next(long nowNs) {
    Check.that(!done, "chunk requested after the last one");
    boolean pinned = nowNs - pinUntilNs + PIN_MARGIN_NS < 0;
    if (!pinned) {
      pin.close();
    }
    ReplyBuffer reply =
        ReplyBuffer.forRead(new WireBuffer(INITIAL_BUFFER_BYTES), budget, request.client());
    try (Snapshot snapshot = request.view().engine().snapshot()) {
      boolean compacted = snapshot.state().compactRevision() > atRevision;
      if (compacted && (!pinned || pin.broken())) {
        throw EtcdError.COMPACTED.exception();
      }
      Chunk chunk = read(snapshot, reply);
      // If the pin broke during the read, the chunk may be missing keys.
      if (compacted && pin.broken()) {
        throw EtcdError.COMPACTED.exception();
      }
      return chunk;
    } catch (EngineException e) {
      reply.close();
      if (e.kind() != EngineException.Kind.CLOSED) {
        throw e;
      }
      // The member has installed a Raft snapshot, and its new engine does not have the pinned
      // revision.
      throw EtcdError.COMPACTED.exception();
    } catch (RuntimeException e) {
      reply.close();
      throw e;
    }
  }

  /** Unpins the revision. No chunk may be requested afterward, but one may still be in progress. */
  @Override
  public void close() {
    pin.close();
    closed = true;
    replaceReservation(0);
  }

  private Chunk read(Snapshot snapshot, ReplyBuffer reply) {
    if (partitionedSort != null) {
      return readSorted(partitionedSort, snapshot, reply);
    }
    return query.countOnly() || query.keys().point()
        ? finishLastChunk(reply, query.run(snapshot, atRevision, reply))
        : readPage(snapshot, reply);
  }

  private Chunk readSorted(PartitionedSort parts, Snapshot snapshot, ReplyBuffer reply) {
    RangeResult result = parts.next(snapshot, chunkBytes, reply);
    if (!replaceReservation(result == null ? parts.heldBytes() : 0)) {
      throw ReplyBuffer.TOO_MANY_REPLY_BYTES.exception();
    }
    return result == null ? finishChunk(reply, false) : finishLastChunk(reply, result);
  }

  /**
   * Replaces the reservation that is held between chunks. {@link #close} may run concurrently on
   * another thread, in which case whichever finishes last releases everything.
   *
   * @return false if the budget is insufficient
   */
  private boolean replaceReservation(long bytes) {
    request.client().release(budget, heldBytes.getAndSet(0));
    if (bytes == 0 || !ReplyBuffer.tryAcquire(budget, request.client(), bytes)) {
      return bytes == 0;
    }
    heldBytes.addAndGet(bytes);
    if (closed) {
      request.client().release(budget, heldBytes.getAndSet(0));
    }
    return true;
  }

  private Chunk readPage(Snapshot snapshot, ReplyBuffer reply) {
    long limit =
        query.limit() == 0 ? keysPerChunk : Math.min(keysPerChunk, query.limit() - sentKeyCount);
    Page page = new Page(reply, limit);
    RangeResult result = scan(snapshot, query.page(nextKey, limit), page);
    sentKeyCount += reply.keyValueCount();
    if (result.more() && (query.limit() == 0 || sentKeyCount < query.limit())) {
      nextKey = KeyRange.successor(Check.present(page.lastKey, "full page has no last key"));
      adaptKeysPerChunk(reply.size());
      return finishChunk(reply, false);
    }
    KeyRange keys = query.keys();
    boolean allSent = !result.more() && !query.hasFilter();
    long count = allSent ? sentKeyCount : snapshot.count(keys.from(), keys.to(), atRevision);
    return finishLastChunk(reply, new RangeResult(count, result.more()));
  }

  private RangeResult scan(Snapshot snapshot, RangeQuery pageQuery, Page page) {
    try (RangeScan scan = new RangeScan(pageQuery, snapshot, atRevision, page)) {
      while (!scan.advance(Integer.MAX_VALUE, chunkBytes)) {
        reserve(page.reply);
      }
      return scan.result();
    }
  }

  private static void reserve(ReplyBuffer reply) {
    if (!reply.reserve()) {
      throw ReplyBuffer.TOO_MANY_REPLY_BYTES.exception();
    }
  }

  /**
   * Follows etcd's rule: double the key count if a chunk is under half the target size, and halve
   * it if a chunk is over twice that size.
   */
  private void adaptKeysPerChunk(int sentBytes) {
    if (sentBytes < chunkBytes / 2) {
      keysPerChunk *= 2;
    } else if (sentBytes > 2L * chunkBytes) {
      keysPerChunk = Math.max(1, keysPerChunk / 2);
    }
  }

  private Chunk finishLastChunk(ReplyBuffer reply, RangeResult result) {
    done = true;
    headers.write(reply.bytes(), request.view().revision());
    reply.endRange(result);
    return finishChunk(reply, true);
  }

  private static Chunk finishChunk(ReplyBuffer reply, boolean last) {
    reserve(reply);
    reply.wrapInField(RangeStreamResponse.RANGE_RESPONSE_FIELD_NUMBER);
    return new Chunk(reply, last);
  }

  /** Appends a page to the reply and remembers its last key, after which the next page begins. */
  private static final class Page implements RangeSink {
    private final ReplyBuffer reply;
    private final long limit;
    private byte @Nullable [] lastKey;

    Page(ReplyBuffer reply, long limit) {
      this.reply = reply;
      this.limit = limit;
    }

    @Override
    public void onKeyValue(ByteBuffer encoded) {
      reply.onKeyValue(encoded);
      if (reply.keyValueCount() == limit) {
        lastKey = KeyValueCodec.parse(encoded).getKey().toByteArray();
      }
    }
  }
}
