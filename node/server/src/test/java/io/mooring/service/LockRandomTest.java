package io.mooring.service;

import static io.mooring.service.LockClient.get;
import static io.mooring.service.LockClient.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Covers;
import io.mooring.api.testing.Volume;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.base.Check;
import io.mooring.net.http.MemberFixture;
import io.mooring.watch.WatchHub;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Random clients lock, unlock, repeat calls, cancel, disconnect and lose their leases. A lock never
 * has two holders, each holder has a younger key and a higher fencing token than the one before,
 * every waiting call ends, and nothing is left in the store. {@code -Dlocks.steps=…} makes the runs
 * longer.
 */
class LockRandomTest {

  private static final int STEPS = Integer.getInteger("locks.steps", Volume.of(150, 400));
  private static final int CLIENTS = 12;
  private static final String[] NAMES = {"a", "b"};

  @TempDir private Path directory;

  @SuppressWarnings("NullAway.Init") // set by each test
  private MemberFixture member;

  @SuppressWarnings("NullAway.Init") // set by each test
  private LockClient observer;

  @SuppressWarnings("NullAway.Init") // set by each test
  private Random random;

  /** The client that holds each lock, as far as the test has seen. */
  private final Map<String, Contender> holders = new HashMap<>();

  private final Map<String, Long> lastCreateRevision = new HashMap<>();
  private final Map<String, Long> lastToken = new HashMap<>();

  /** A revision at which the last holder of each lock still had it. */
  private final Map<String, Long> heldAt = new HashMap<>();

  private int locked;
  private int disturbed;

  /** A client with one lock or one waiting call at a time. */
  private final class Contender {

    private LockClient connection = new LockClient(member.wire.port());
    private LockClient otherConnection = new LockClient(member.wire.port());
    private long leaseId;
    private String name = "";
    private @Nullable Future<LockResponse> waiting;
    private ByteString held = ByteString.EMPTY;

    /** Does one random thing that is possible in the present state. */
    void step() {
      if (waiting != null && holders.get(name) == null) {
        awaitHolder(contenders.stream().filter(one -> one.name.equals(name)).toList());
      }
      if (waiting != null) {
        if (waiting.isDone()) {
          locked(get(waiting));
        } else if (isBehindAnother() && random.nextInt(6) == 0) {
          disturb();
        }
      } else if (held.isEmpty()) {
        name = NAMES[random.nextInt(NAMES.length)];
        leaseId = random.nextInt(4) == 0 ? 0 : observer.grant();
        waiting = connection.lock(name, leaseId);
      } else if (random.nextInt(3) > 0) {
        release();
      }
    }

    /** Returns whether the call surely waits: another client holds the lock, and keeps it. */
    private boolean isBehindAnother() {
      return holders.get(name) != null;
    }

    private void locked(LockResponse response) {
      ByteString key = response.getKey();
      waiting = null;
      held = key;
      assertThat(holders.put(name, this)).as("the other holder of " + name).isNull();
      KeyValue oldest = observer.queue(name).get(0);
      assertThat(oldest.getKey()).isEqualTo(key);
      Long last = lastCreateRevision.put(name, oldest.getCreateRevision());
      assertThat(oldest.getCreateRevision()).isGreaterThan(last == null ? 0 : last);
      long token = response.getHeader().getRevision();
      Long lastHolders = lastToken.put(name, token);
      assertThat(token)
          .as("the fencing token")
          .isGreaterThan(lastHolders == null ? 0 : lastHolders);
      assertThat(token)
          .as("a token from before the release")
          .isGreaterThan(heldAt.getOrDefault(name, 0L));
      locked++;
    }

    private void release() {
      assertThat(observer.queue(name).get(0).getKey()).as("the holder's key").isEqualTo(held);
      holders.remove(name);
      heldAt.put(name, member.consensus.view().revision());
      ByteString key = held;
      held = ByteString.EMPTY;
      switch (random.nextInt(4)) {
        case 0 -> observer.revoke(Long.parseLong(key.toStringUtf8().split("/")[1], 16));
        case 1 -> unlockWhileCallsAreRepeated(key);
        default -> observer.unlock(key);
      }
    }

    /** Ends a call that waits behind another client. Its key must disappear without any help. */
    private void disturb() {
      disturbed++;
      awaitCallsQueued();
      int queued = observer.queue(name).size();
      Future<LockResponse> ended = Check.present(waiting, "no call waits");
      waiting = null;
      switch (random.nextInt(3)) {
        case 0 -> ended.cancel(true);
        case 1 -> reconnect();
        default -> {
          if (leaseId == 0) {
            ended.cancel(true);
          } else {
            observer.revoke(leaseId);
            assertThat(refusal(ended))
                .isIn(
                    "UNKNOWN mutex: session is expired",
                    "UNKNOWN etcdserver: requested lease not found");
          }
        }
      }
      // An unlock could overtake the cancellation, and hand the lock to a client that is gone.
      observer.awaitQueue(name, queued - 1);
    }

    private void reconnect() {
      connection.close();
      connection = new LockClient(member.wire.port());
    }

    /** Gives up the call, and sends it again with the same lease over another connection. */
    private void repeat() {
      if (waiting != null && leaseId != 0 && waiting.cancel(true)) {
        LockClient former = connection;
        connection = otherConnection;
        otherConnection = former;
        waiting = connection.lock(name, leaseId);
      }
    }

    void close() {
      connection.close();
      otherConnection.close();
    }
  }

  private final List<Contender> contenders = new ArrayList<>();

  /** While a lock changes hands, the server cannot know which calls their clients give up. */
  private void unlockWhileCallsAreRepeated(ByteString key) {
    awaitCallsQueued(); // a call that arrives after its repetition may cost that its place
    Future<?> unlocked = observer.unlockLater(key);
    contenders.stream().filter(one -> random.nextBoolean()).forEach(Contender::repeat);
    get(unlocked);
    contenders.forEach(one -> one.otherConnection.flush());
  }

  /** Waits until each unanswered call watches two keys: its own, and the one before. */
  private void awaitCallsQueued() {
    MemberFixture.await(() -> {
      long unanswered =
          contenders.stream().filter(one -> one.waiting != null && !one.waiting.isDone()).count();
      return member.hubs.stream().mapToInt(WatchHub::watcherCount).sum() == 2 * unanswered;
    });
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Covers("P26")
  void aLockHasOneHolder(long seed) throws Exception {
    random = new Random(seed);
    member = new MemberFixture(directory);
    observer = new LockClient(member.wire.port());
    for (int i = 0; i < CLIENTS; i++) {
      contenders.add(new Contender());
    }
    // The order of the replies decides which steps are possible, so a run may need more of them.
    for (int i = 0; i < STEPS || locked <= STEPS / 20 || disturbed <= STEPS / 100; i++) {
      assertThat(i)
          .as("steps for %s locks and %s disturbances", locked, disturbed)
          .isLessThan(10 * STEPS);
      contenders.get(random.nextInt(CLIENTS)).step();
      if (i % 100 == 99) {
        compact();
      }
    }
    for (Contender one = unfinished(); one != null; one = unfinished()) {
      if (one.held.isEmpty()) {
        one.locked(get(Check.present(one.waiting, "neither holds nor waits")));
      }
      one.release();
    }
    for (String name : NAMES) {
      observer.awaitQueue(name, 0);
    }
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .until(() -> member.hubs.stream().mapToInt(WatchHub::streamCount).sum() == 0);

    contenders.forEach(Contender::close);
    observer.close();
    member.close();
  }

  /** Returns a holder; without one, the call whose turn it is; null if all have finished. */
  private @Nullable Contender unfinished() {
    for (Contender one : contenders) {
      if (!one.held.isEmpty()) {
        return one;
      }
    }
    List<Contender> waiting = contenders.stream().filter(one -> one.waiting != null).toList();
    return waiting.isEmpty() ? null : awaitHolder(waiting);
  }

  /** Waits until one of some calls has got its lock, which is free, and returns its client. */
  private static Contender awaitHolder(List<Contender> some) {
    AtomicReference<Contender> first = new AtomicReference<>();
    Awaitility.await("a free lock goes to the next call")
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(1))
        .until(() -> {
          some.stream()
              .filter(one -> one.waiting != null && one.waiting.isDone())
              .findFirst()
              .ifPresent(first::set);
          return first.get() != null;
        });
    return Check.present(first.get(), "no holder");
  }

  private void compact() {
    long revision = member.consensus.view().revision();
    member.consensus.applyNow(
        Command.newBuilder()
            .setCompaction(CompactionRequest.newBuilder().setRevision(revision))
            .build());
  }
}
