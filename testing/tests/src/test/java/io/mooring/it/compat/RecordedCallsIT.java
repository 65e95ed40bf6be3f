package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.WatchCreateRequest;
import io.mooring.api.testing.Covers;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RandomCalls;
import io.mooring.testing.RandomCalls.Call;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.TestNode;
import io.mooring.testing.WatchTape;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random calls of KV, watch and lease get the answers that etcd 3.7 has given, without any of the
 * {@link AcceptedDifferences} of an older etcd. With {@code -Dgolden.rewrite=true}, the etcd on the
 * path first writes the record anew.
 */
@Tag("gate")
class RecordedCallsIT {

  private static final String RECORD = "kv-watch-lease-answers.txt";
  private static final long SEED = 37;
  private static final int CALLS = 2_000;
  private static final int CALLS_PER_WATCH = 25;

  /** etcd serves a watch that starts in the past every 100 ms. */
  private static final Duration ETCD_IS_QUIET = Duration.ofMillis(400);

  @BeforeAll
  static void record(@TempDir Path temp) {
    if (Boolean.getBoolean("golden.rewrite")) {
      RecordedAnswers record = new RecordedAnswers(RECORD);
      try (ServerProcess etcd = ServerProcess.etcd(temp.resolve("etcd"));
          RawClient client = new RawClient(etcd.clientPort())) {
        RecordedAnswers.assertIsTheOracle(client);
        run(client, record::add, watches -> record.addWatches(whenQuiet(watches)));
      }
      record.write();
    }
  }

  private static String whenQuiet(Supplier<String> watches) {
    AtomicReference<String> last = new AtomicReference<>();
    return await()
        .during(ETCD_IS_QUIET)
        .until(watches::get, now -> now.equals(last.getAndSet(now)));
  }

  @ParameterizedTest
  @MethodSource("io.mooring.testing.TestNode#engines")
  @Covers({"P2", "P8", "P10", "P11", "P15", "P16"})
  void answersAsEtcdHas(String engine, @TempDir Path temp) {
    RecordedAnswers record = new RecordedAnswers(RECORD);
    try (TestNode mooring = TestNode.start(temp, engine);
        RawClient client = new RawClient(mooring.clientPort())) {
      run(
          client,
          (call, reply) -> record.assertNext(call, reply, () -> call + " answered " + reply),
          record::awaitNextWatches);
    }
    record.assertAllWereGiven();
  }

  /**
   * Sends all calls to one server.
   *
   * @param settle returns when the watches have delivered everything. So no write overtakes the
   *     start or the end of a watch, and no compaction overtakes an event
   */
  private static void run(
      RawClient client,
      BiConsumer<Call, Reply<Message>> answered,
      Consumer<Supplier<String>> settle) {
    RandomCalls calls = new RandomCalls(SEED);
    WatchTape tape = new WatchTape(client);
    Map<Long, Long> compactedAtStart = new HashMap<>();
    Supplier<String> watches = () -> text(tape, compactedAtStart);
    long compacted = 0;
    for (int i = 0; i < CALLS; i++) {
      Call call = calls.next();
      if (call.request() instanceof CompactionRequest) {
        settle.accept(watches);
      }
      Reply<Message> reply = client.call(call.path(), call.request(), call.reply());
      answered.accept(call, reply);
      if (reply.ok()) {
        calls.seen(DifferentialIT.header(reply.value()).getRevision());
      }
      if (reply.ok() && call.request() instanceof CompactionRequest compaction) {
        compacted = compaction.getRevision();
      }
      if (i % CALLS_PER_WATCH == 0) {
        WatchCreateRequest create = DifferentialIT.watch(calls, compactedAtStart.size() + 1);
        compactedAtStart.put(create.getWatchId(), compacted);
        tape.create(create);
        settle.accept(watches);
        long id = 1 + calls.nextInt(compactedAtStart.size());
        if (tape.knows(id) && !tape.canceled(id)) {
          tape.cancel(id);
          settle.accept(watches);
        }
      }
    }
    settle.accept(watches);
    assertThat(tape.events()).hasSizeGreaterThan(CALLS / 4);
  }

  /** Returns all that the watches have got, except previous values that were already compacted. */
  private static String text(WatchTape tape, Map<Long, Long> compactedAtStart) {
    StringBuilder text = new StringBuilder();
    for (var watch : tape.lines().entrySet()) {
      String oldestRevision = "mod_revision: " + compactedAtStart.get(watch.getKey()) + " ";
      for (String line : watch.getValue()) {
        int previous = line.indexOf("prev_kv {");
        String event = previous < 0 ? line : line.substring(0, previous);
        text.append(watch.getKey()).append(' ');
        text.append(event.contains(oldestRevision) ? event : line).append('\n');
      }
    }
    return text.toString();
  }
}
