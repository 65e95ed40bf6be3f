package io.mooring.sim.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.base.WireBuffer;
import io.mooring.check.Change;
import io.mooring.check.CommittedLog;
import io.mooring.check.RecordedWatch;
import io.mooring.check.Report;
import io.mooring.check.WatchCheck;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.sim.KeySpace;
import io.mooring.watch.WatchSession;
import io.mooring.watch.WatchSpec;
import io.mooring.watch.WatchStream;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * A client that watches a prefix through one stream at a time. It moves between members, and
 * sometimes reads slowly. If a compaction removes revisions that it still needs, it starts a new
 * {@link RecordedWatch}.
 */
final class WatchingClient {

  private static final int MAX_QUEUED_RESPONSES = 3;

  /** No run reaches this revision, so a watcher that starts there must never get an event. */
  private static final long FAR_REVISION = 1L << 40;

  private final World world;
  private final String name;
  private final String prefix;
  private final SplittableRandom random;
  private final List<RecordedWatch> endedRecordings = new ArrayList<>();
  private final List<Long> endedRecordingRevisions = new ArrayList<>();
  private final PreviousValues previousValues = new PreviousValues();
  private RecordedWatch recording;
  private long lastRevision;
  private @Nullable Stream stream;
  private long compactions;
  private boolean switchingStopped;
  private boolean stopped;

  WatchingClient(World world, int id, String prefix) {
    this.world = world;
    this.name = "follower " + id;
    this.prefix = prefix;
    this.random = world.random.split();
    this.recording = new RecordedWatch(name, prefix, 1, new ArrayList<>());
  }

  void start() {
    world.transport.loop.timer(
        random.nextLong(4 * Settings.SECOND),
        () -> {
          if (!stopped) {
            manageStream();
            start();
          }
        });
  }

  /** Closes the stream and opens no more. */
  void stop() {
    stopped = true;
    closeStream();
  }

  /** Opens a stream if there is none, and occasionally closes the current one. */
  private void manageStream() {
    Stream currentStream = stream;
    if (currentStream != null
        && (currentStream.incarnation.member.incarnation() != currentStream.incarnation
            || (!switchingStopped && random.nextInt(3) == 0))) {
      closeStream();
      currentStream = null;
    }
    SimulatedMember to = world.anyServer();
    Incarnation incarnation = to.incarnation();
    if (currentStream == null && incarnation != null && incarnation.serving) {
      Stream newStream = new Stream(incarnation);
      stream = newStream;
      incarnation.clientLoop.execute(newStream::open);
    } else if (currentStream != null && random.nextBoolean()) {
      currentStream.requestProgress();
    }
  }

  /** Keeps the current stream from now on, unless its member dies. */
  void stopSwitching() {
    switchingStopped = true;
  }

  private void closeStream() {
    Stream currentStream = stream;
    stream = null;
    if (currentStream != null) {
      currentStream.incarnation.clientLoop.execute(currentStream::close);
    }
  }

  /** Returns whether the client has received the last change that matches its prefix. */
  boolean hasReceived(List<Change> changes) {
    return changes.stream()
        .noneMatch(change -> change.revision() > lastRevision && change.key().startsWith(prefix));
  }

  private void onResponse(Stream from, WatchResponse response) {
    if (from != stream) {
      return;
    }
    if (from.incarnation.flaw != Flaw.NONE) {
      closeStream(); // corrupt data can be served until it is detected
      return;
    }
    if (response.getCanceled()) {
      ReferenceStore.that(
          response.getCompactRevision() > 0, () -> "P16 " + name + " was canceled: " + response);
      onCompacted(response.getCompactRevision());
      closeStream();
      return;
    }
    if (response.getCreated()) {
      return;
    }
    response.getEventsList().forEach(previousValues::record);
    List<Change> changes = response.getEventsList().stream().map(Change::of).toList();
    recording
        .responses()
        .add(
            new RecordedWatch.Response(world.nowNs(), response.getHeader().getRevision(), changes));
    if (!changes.isEmpty()) {
      lastRevision = changes.getLast().revision();
      world.trace.recordDetail(
          "a watcher got revision %d, %d changes", lastRevision, changes.size());
    }
  }

  /**
   * Starts a new recording at the compact revision, because earlier events are no longer available.
   */
  private void onCompacted(long revision) {
    ReferenceStore.that(
        revision > lastRevision + 1,
        () -> "P13 " + name + " needs " + (lastRevision + 1) + ", refused with " + revision);
    compactions++;
    endedRecordings.add(recording);
    endedRecordingRevisions.add(lastRevision);
    lastRevision = revision - 1;
    recording = new RecordedWatch(name, prefix, revision, new ArrayList<>());
  }

  /** Checks all received events against the committed log (P9 to P16). */
  void check(CommittedLog log, Report report) {
    for (int i = 0; i < endedRecordings.size(); i++) {
      WatchCheck.check(endedRecordings.get(i), log, endedRecordingRevisions.get(i), report);
    }
    WatchCheck.check(recording, log, log.lastRevision(), report);
    previousValues.check(log, report);
    report.addChecked("compacted followers", compactions);
  }

  /** One watch stream. It runs on its member's client loop and buffers a few responses. */
  private final class Stream implements WatchStream {
    private final Incarnation incarnation;
    private final ArrayDeque<WatchResponse> queued = new ArrayDeque<>();
    private @Nullable WatchSession session;
    private boolean wasFull;
    private boolean takeScheduled;
    private boolean closed;

    Stream(Incarnation incarnation) {
      this.incarnation = incarnation;
    }

    void open() {
      if (closed) {
        return;
      }
      WatchSession opened = incarnation.hub.open(this);
      session = opened;
      create(opened, lastRevision + 1);
      if (random.nextInt(3) == 0) {
        create(opened, FAR_REVISION);
      }
    }

    private void create(WatchSession opened, long startRevision) {
      ByteString key = prefix.isEmpty() ? KeySpace.bytes("\0") : KeySpace.bytes(prefix);
      boolean progress = random.nextBoolean();
      opened.create(
          new WatchSpec(
              0,
              KeyRange.of(key, KeySpace.prefixEnd(prefix)),
              startRevision,
              false,
              false,
              random.nextBoolean(),
              progress,
              false));
    }

    void requestProgress() {
      incarnation.clientLoop.execute(() -> {
        if (session != null && !closed) {
          session.requestProgress();
        }
      });
    }

    void close() {
      closed = true;
      if (session != null) {
        session.close();
      }
    }

    @Override
    public boolean isFull() {
      boolean full = queued.size() >= MAX_QUEUED_RESPONSES;
      wasFull |= full;
      return full;
    }

    @Override
    public void write(WireBuffer response) {
      try {
        queued.add(WatchResponse.parseFrom(response.toByteArray()));
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError("cannot parse a watch response", e);
      }
      takeLater();
    }

    private void takeLater() {
      if (!takeScheduled) {
        takeScheduled = true;
        long maxDelayNs = random.nextInt(30) == 0 ? Settings.SECOND : 5 * Settings.MS;
        incarnation.clientLoop.timer(1 + random.nextLong(maxDelayNs), this::take);
      }
    }

    private void take() {
      takeScheduled = false;
      WatchResponse response = queued.poll();
      if (response == null) {
        return;
      }
      // A stream's responses arrive in order, so only reading them is delayed.
      world.transport.loop.execute(() -> onResponse(this, response));
      if (wasFull && session != null && !closed) {
        wasFull = false;
        session.onDrained();
      }
      if (!queued.isEmpty()) {
        takeLater();
      }
    }
  }
}
