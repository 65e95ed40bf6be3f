package io.mooring.watch;

import io.mooring.api.storage.ChangeCursor;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.util.Buffers;
import io.mooring.base.Check;
import io.mooring.base.WireBuffer;
import io.mooring.verify.GapCheckingCursor;
import io.mooring.watch.RevisionShares.Share;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends one watcher its share of a revision that is too large to keep in memory. It reads a part,
 * writes it, and reads the next once the stream is not full. The parts are sent as fragments if the
 * client requested fragmentation. Otherwise they are pieces of a single response, whose size is
 * known in advance (P12).
 *
 * <p>A pin protects the revision as long as the client accepts a part at least every {@link
 * CatchUpPin#MAX_STALL_NS}. Confined to the hub's event loop, except for {@link #read}.
 */
final class LargeResponse implements LargeRevisionReads.Read<LargeResponse.Part> {

  private static final Logger LOG = LoggerFactory.getLogger(LargeResponse.class);

  /**
   * The result of one read.
   *
   * @param events the encoded events, or null if compaction has removed the revision or its
   *     previous values
   * @param nextSub the sub revision at which the next part starts
   */
  record Part(@Nullable WireBuffer events, int nextSub, long compactRevision) {}

  private final WatchHub hub;
  private final SessionOutbox outbox;
  private final WatchResponses responses;
  private final Share share;
  private final Watcher watcher;
  private final PinRegistry.@Nullable Pin pin;
  private final long headerRevision;
  private final boolean fragmented;

  /** A part's events stay below this size, unless the part has only one event. */
  private final long maxPartBytes;

  private WatchStream.@Nullable PartialResponse partialResponse;
  private int nextSub;
  private long sentBytes;
  private boolean reading;
  private boolean ended;

  /**
   * Prepares the response. Nothing is read until {@link #resume} is called.
   *
   * @param pin closed by this object
   */
  LargeResponse(
      WatchHub hub, WatchResponses responses, Share share, PinRegistry.@Nullable Pin pin) {
    this.hub = hub;
    this.responses = responses;
    this.share = share;
    this.pin = pin;
    watcher = share.watcher;
    outbox = watcher.session().outbox();
    headerRevision = hub.revision();
    nextSub = share.firstSub;
    int headBytes = responses.headBytes(headerRevision, watcher.id());
    fragmented = outbox.needsFragments(watcher, share.eventCount, headBytes + share.bytes);
    maxPartBytes =
        fragmented ? outbox.maxFragmentEventBytes(headBytes) : hub.limits().maxSliceBytes();
  }

  /** Reads the next part, unless one is being read or the stream is full. */
  void resume() {
    if (!reading && !ended && !outbox.stream().isFull()) {
      reading = true;
      hub.revisionReads().submit(this);
    }
  }

  @Override
  public boolean isNeeded() {
    return !ended;
  }

  @Override
  public Part read(MvccEngine engine) {
    try (Snapshot snapshot = engine.snapshot()) {
      HistoryHorizon horizon = HistoryHorizon.of(engine, snapshot, pin);
      Part part = isReadable(horizon) ? read(engine, snapshot) : null;
      return part != null && isReadable(HistoryHorizon.of(engine, snapshot, pin))
          ? part
          : new Part(null, nextSub, horizon.compactRevision());
    }
  }

  private boolean isReadable(HistoryHorizon horizon) {
    return share.prevKv
        ? horizon.hasPreviousOf(share.revision)
        : share.revision >= horizon.oldest();
  }

  private Part read(MvccEngine engine, Snapshot snapshot) {
    List<SharedEvent> events = new ArrayList<>();
    int bytes = 0;
    int sub = nextSub;
    try (ChangeCursor changes =
        GapCheckingCursor.of(
            snapshot,
            new Revision(share.revision, sub),
            share.revision,
            () -> HistoryHorizon.of(engine, snapshot, pin).oldest())) {
      while (sub <= share.lastSub && changes.next()) {
        byte[] key = Buffers.toArray(changes.key());
        if (watcher.spec().range().contains(key) && watcher.wants(changes.tombstone())) {
          SharedEvent event =
              new SharedEvent(
                  share.revision, HistoryReader.toEvent(snapshot, changes, key, share.prevKv));
          int eventBytes = event.encodedBytes(share.prevKv);
          if (bytes > 0 && (long) bytes + eventBytes >= maxPartBytes) {
            break;
          }
          events.add(event);
          bytes += eventBytes;
        }
        sub = changes.modSub() + 1;
      }
    }
    WireBuffer joined = new WireBuffer(bytes);
    events.forEach(event -> event.writeTo(joined, share.prevKv, watcher.session().mask()));
    return new Part(joined, sub, snapshot.state().compactRevision());
  }

  @Override
  public void onResult(Part part) {
    reading = false;
    WireBuffer events = part.events();
    if (ended) {
      return;
    }
    if (sentBytes == 0 && watcher.state() != Watcher.State.SENDING) {
      end(); // canceled before anything was sent; a started response is always finished
    } else if (events == null) {
      onCompacted(part.compactRevision());
    } else {
      send(events, part.nextSub());
    }
  }

  private void send(WireBuffer events, int afterSub) {
    long startedNs = hub.loop().nowNs();
    long afterBytes = sentBytes + events.size();
    boolean last = afterSub > share.lastSub;
    Check.that(
        events.size() > 0 && (last ? afterBytes == share.bytes : afterBytes < share.bytes),
        "revision size does not match its measured size (P12)",
        afterBytes,
        share.bytes);
    boolean isWholeResponse = fragmented || (sentBytes == 0 && last);
    boolean written = isWholeResponse ? writeResponse(events, last) : writePiece(events);
    if (!written || ended) {
      return;
    }
    sentBytes = afterBytes;
    nextSub = afterSub;
    if (last) {
      partialResponse = null;
      watcher.recordEventsSent(share.revision);
      hub.meter().recordEventsSent(share.eventCount, hub.loop().nowNs() - startedNs);
      continueAt(share.revision + 1);
      return;
    }
    outbox.reserveStream();
    if (pin != null) {
      pin.extend(hub.loop().nowNs() + CatchUpPin.MAX_STALL_NS);
    }
    resume();
  }

  private boolean writeResponse(WireBuffer events, boolean last) {
    WireBuffer response = responses.eventsHead(headerRevision, watcher.id(), !last);
    response.transferFrom(events);
    boolean admitted = outbox.stream().hasMemoryFor(response.size());
    if (admitted) {
      outbox.stream().write(response);
    }
    return admitted;
  }

  private boolean writePiece(WireBuffer events) {
    if (sentBytes > 0) {
      return Check.present(partialResponse, "no partial response has been started")
          .tryWrite(events);
    }
    WireBuffer first = responses.eventsHead(headerRevision, watcher.id(), false);
    long responseBytes = first.size() + share.bytes;
    if (responseBytes > outbox.stream().maxResponseBytes()) {
      cancelAsTooLarge(responseBytes);
      return false;
    }
    first.transferFrom(events);
    WatchStream.PartialResponse begun = outbox.stream().begin((int) responseBytes);
    boolean written = begun.tryWrite(first);
    partialResponse = written ? begun : null;
    return written;
  }

  private void cancelAsTooLarge(long responseBytes) {
    String reason =
        "mooring: the events of revision "
            + share.revision
            + " total "
            + responseBytes
            + " bytes, which exceeds this stream's response limit of "
            + outbox.stream().maxResponseBytes()
            + "; watch with the fragment option";
    LOG.warn("canceled a watcher: {}", reason);
    watcher.session().cancel(watcher, reason);
    end();
  }

  private void onCompacted(long compactRevision) {
    if (fragmented && sentBytes > 0) {
      if (watcher.state() == Watcher.State.SENDING) {
        watcher.session().cancelCompacted(watcher, compactRevision);
      }
      end();
      return;
    }
    abandon();
    // Let catch-up decide whether to cancel the watcher or continue without previous values.
    continueAt(share.revision);
  }

  private void continueAt(long revision) {
    if (watcher.state() == Watcher.State.SENDING) {
      watcher.raiseMinRevision(revision);
      hub.add(watcher);
    }
    end();
  }

  private void abandon() {
    WatchStream.PartialResponse begun = partialResponse;
    partialResponse = null;
    if (begun != null) {
      begun.abandon();
    }
  }

  private void end() {
    if (!ended) {
      close();
      outbox.onLargeResponseEnded();
    }
  }

  /** Releases the response's resources. Nothing more is written. */
  void close() {
    ended = true;
    abandon();
    if (pin != null) {
      pin.close();
    }
  }
}
