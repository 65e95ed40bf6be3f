package io.mooring.sim.cluster;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.base.WireBuffer;
import io.mooring.check.Change;
import io.mooring.check.CommittedLog;
import io.mooring.check.Report;
import io.mooring.check.WatchCheck;
import io.mooring.check.WatchTape;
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
 * {@link WatchTape}.
 */
final class WatchingClient {

  private static final int CAPACITY = 3;

  /** No run reaches this revision, so a watcher that starts there must never get an event. */
  private static final long FAR_REVISION = 1L << 40;

  private final World world;
  private final String name;
  private final String prefix;
  private final SplittableRandom random;
  private final List<WatchTape> ended = new ArrayList<>();
  private final List<Long> endedThrough = new ArrayList<>();
  private final PreviousValues previous = new PreviousValues();
  private WatchTape tape;
  private long lastRevision;
  private @Nullable Stream stream;
  private long compactions;
  private boolean stays;
  private boolean stopped;

  WatchingClient(World world, int id, String prefix) {
    this.world = world;
    this.name = "follower " + id;
    this.prefix = prefix;
    this.random = world.random.split();
    this.tape = new WatchTape(name, prefix, 1, new ArrayList<>());
  }

  void start() {
    world.transport.loop.timer(
        random.nextLong(4 * Settings.SECOND),
        () -> {
          if (!stopped) {
            look();
            start();
          }
        });
  }

  /** Closes the stream and opens no more. */
  void stop() {
    stopped = true;
    leave();
  }

  /** Opens a stream if there is none, and occasionally closes the current one. */
  private void look() {
    Stream now = stream;
    if (now != null && (now.life.member.life() != now.life || (!stays && random.nextInt(3) == 0))) {
      leave();
      now = null;
    }
    Member to = world.anyMember();
    Incarnation life = to.life();
    if (now == null && life != null && life.serving) {
      Stream made = new Stream(life);
      stream = made;
      life.clientLoop.execute(made::open);
    } else if (now != null && random.nextBoolean()) {
      now.askForProgress();
    }
  }

  /** Keeps the current stream from now on, unless its member dies. */
  void stay() {
    stays = true;
  }

  private void leave() {
    Stream now = stream;
    stream = null;
    if (now != null) {
      now.life.clientLoop.execute(now::close);
    }
  }

  /** Returns whether the client has received the last change that matches its prefix. */
  boolean hasReceived(List<Change> changes) {
    return changes.stream()
        .noneMatch(change -> change.revision() > lastRevision && change.key().startsWith(prefix));
  }

  private void heard(Stream from, WatchResponse response) {
    if (from != stream) {
      return;
    }
    if (from.life.flaw != Flaw.NONE) {
      leave(); // corrupt data can be served until it is detected
      return;
    }
    if (response.getCanceled()) {
      ReferenceStore.that(
          response.getCompactRevision() > 0, () -> "P16 " + name + " was canceled: " + response);
      compacted(response.getCompactRevision());
      leave();
      return;
    }
    if (response.getCreated()) {
      return;
    }
    response.getEventsList().forEach(previous::heard);
    List<Change> changes = response.getEventsList().stream().map(Change::of).toList();
    tape.responses()
        .add(new WatchTape.Response(world.nowNs(), response.getHeader().getRevision(), changes));
    if (!changes.isEmpty()) {
      lastRevision = changes.get(changes.size() - 1).revision();
      world.trace.detail("a watcher got revision %d, %d changes", lastRevision, changes.size());
    }
  }

  /**
   * Starts a new recording at the compact revision, because earlier events are no longer available.
   */
  private void compacted(long revision) {
    ReferenceStore.that(
        revision > lastRevision + 1,
        () -> "P13 " + name + " needs " + (lastRevision + 1) + ", refused with " + revision);
    compactions++;
    ended.add(tape);
    endedThrough.add(lastRevision);
    lastRevision = revision - 1;
    tape = new WatchTape(name, prefix, revision, new ArrayList<>());
  }

  /** Checks all received events against the committed log (P9 to P16). */
  void judge(CommittedLog log, Report report) {
    for (int i = 0; i < ended.size(); i++) {
      WatchCheck.check(ended.get(i), log, endedThrough.get(i), report);
    }
    WatchCheck.check(tape, log, log.lastRevision(), report);
    previous.judge(log, report);
    report.judged("compacted followers", compactions);
  }

  /** One watch stream. It runs on its member's client loop and buffers a few responses. */
  private final class Stream implements WatchStream {
    private final Incarnation life;
    private final ArrayDeque<WatchResponse> queued = new ArrayDeque<>();
    private @Nullable WatchSession session;
    private boolean wasFull;
    private boolean taking;
    private boolean closed;

    Stream(Incarnation life) {
      this.life = life;
    }

    void open() {
      if (closed) {
        return;
      }
      WatchSession opened = life.hub.open(this);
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
              KeyRange.of(key, KeySpace.endOf(prefix)),
              startRevision,
              false,
              false,
              random.nextBoolean(),
              progress,
              false));
    }

    void askForProgress() {
      life.clientLoop.execute(
          () -> {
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
    public boolean full() {
      boolean full = queued.size() >= CAPACITY;
      wasFull |= full;
      return full;
    }

    @Override
    public void write(WireBuffer response) {
      try {
        queued.add(WatchResponse.parseFrom(response.toByteArray()));
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError("a response that cannot be parsed", e);
      }
      takeLater();
    }

    private void takeLater() {
      if (!taking) {
        taking = true;
        long slowNs = random.nextInt(30) == 0 ? Settings.SECOND : 5 * Settings.MS;
        life.clientLoop.timer(1 + random.nextLong(slowNs), this::take);
      }
    }

    private void take() {
      taking = false;
      WatchResponse response = queued.poll();
      if (response == null) {
        return;
      }
      // A stream's responses arrive in order, so only reading them is delayed.
      world.transport.loop.execute(() -> heard(this, response));
      if (wasFull && session != null && !closed) {
        wasFull = false;
        session.drained();
      }
      if (!queued.isEmpty()) {
        takeLater();
      }
    }
  }
}
