package io.mooring.dialect.consul.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.testing.Covers;
import io.mooring.dialect.consul.http.BlockingQueries.Request;
import io.mooring.dialect.consul.http.BlockingQueries.Subscriber;
import io.mooring.registry.web.HttpReply;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** The contract of a blocking query, with a clock and a source that the test drives. */
class BlockingQueriesTest {

  private static final long WAIT_SECONDS = 60;

  private final FakeMember member = new FakeMember();
  private final FakeSource source = new FakeSource();
  private final BlockingQueries queries = new BlockingQueries(member);

  private static IndexedResult answer(String content, long index, long revision) {
    return new IndexedResult(HttpReply.text(200, content), index, revision);
  }

  private Future<String> block(long index, IndexedResult first) {
    return block(ReadMode.DEFAULT, index, first);
  }

  private Future<String> block(ReadMode mode, long index, IndexedResult first) {
    assertThat(queries.mustWait(index, first)).isTrue();
    Request request = new Request("topic", mode, index, TimeUnit.SECONDS.toNanos(WAIT_SECONDS));
    return queries.add(request, first, source).whenReady().map(BlockingQueriesTest::show);
  }

  private static String show(IndexedResult answer) {
    return new String(answer.reply().body().get(0), UTF_8) + "@" + answer.index();
  }

  @Test
  void onlyAClientThatHasTheResultWaits() {
    assertThat(queries.mustWait(0, answer("a", 0, 9))).isFalse();
    assertThat(queries.mustWait(4, answer("a", 5, 9))).isFalse();
    assertThat(queries.mustWait(5, answer("a", 5, 9))).isTrue();
  }

  @Test
  void waitersShareOneReadAndLeaveNothingBehind() {
    Future<String> one = block(5, answer("a", 5, 9));
    Future<String> two = block(7, answer("a", 5, 9));

    source.changeTo(answer("b", 10, 10));

    assertThat(List.of(one.result(), two.result())).containsOnly("b@10");
    assertThat(source.readCount).isOne();
    assertThat(source.subscribers).isEmpty();
    member.advanceSeconds(1);
    assertThat(member.timers).isEmpty();
  }

  @Test
  void aChangeThatLeavesTheIndexGetsTheRevision() {
    Future<String> query = block(5, answer("a,b", 5, 9));
    source.changeTo(answer("a", 3, 10));
    assertThat(query.result()).isEqualTo("a@10");
  }

  @Test
  void aGreaterIndexAloneIsAChangeOnlyWhereIndexesAreExact() {
    source.exactIndex = false;
    Future<String> query = block(5, answer("a", 5, 9));
    source.changeTo(answer("a", 10, 10));
    assertThat(query.isComplete()).isFalse();

    source.exactIndex = true;
    source.changeTo(answer("a", 11, 11));
    assertThat(query.result()).isEqualTo("a@11");
  }

  @Test
  void whenTheTimeIsOverTheClientKeepsItsIndex() {
    Future<String> query = block(7, answer("a", 5, 9));
    member.advanceSeconds(WAIT_SECONDS - 1);
    assertThat(query.isComplete()).isFalse();
    member.advanceSeconds(1);
    assertThat(query.result()).isEqualTo("a@7");
  }

  @Test
  void aMemberThatLagsDoesNotGoBackInTime() {
    Future<String> query = block(20, answer("old", 5, 9));
    source.changeTo(answer("seen", 20, 20));
    assertThat(query.isComplete()).isFalse();
    source.changeTo(answer("new", 21, 21));
    assertThat(query.result()).isEqualTo("new@21");
  }

  @Test
  void aMemberThatLaggedCannotTellWhatTheClientHasSeen() {
    // A key was created at 20, which the client saw elsewhere, and is deleted at 21.
    Future<String> query = block(20, answer("a", 5, 9));
    source.changeTo(answer("a", 5, 21));
    assertThat(query.result()).isEqualTo("a@21");
  }

  @Test
  void anIndexFromTheFutureGetsTheTrueOneWhenTheTimeIsOver() {
    Future<String> query = block(1_000, answer("a", 5, 9));
    member.advanceSeconds(WAIT_SECONDS);
    assertThat(query.result()).isEqualTo("a@5");
  }

  @Test
  void ofTwoFirstReadsTheNewerIsNewsForTheOther() {
    Future<String> early = block(5, answer("a,b", 5, 9));
    Future<String> newer = block(10, answer("a", 5, 10));
    assertThat(early.result()).isEqualTo("a@10");

    Future<String> overtaken = block(5, answer("a,b", 5, 9));
    assertThat(overtaken.result()).isEqualTo("a@10");
    assertThat(newer.isComplete()).isFalse();
  }

  @Test
  void changesDuringAReadShareTheNextReadAfterAPause() {
    Future<String> query = block(5, answer("a", 5, 9));
    source.report(10);
    source.report(11);
    source.report(12);
    member.advanceSeconds(1);
    source.reads.remove().complete(answer("a", 5, 10));

    member.advanceSeconds(1);
    assertThat(source.reads).isEmpty();
    member.advanceSeconds(1);
    source.reads.remove().complete(answer("b", 12, 12));
    assertThat(query.result()).isEqualTo("b@12");
    assertThat(source.readCount).isEqualTo(2);
  }

  @Test
  void aReadThatLacksTheReportedChangeIsRepeated() {
    Future<String> query = block(5, answer("a", 5, 9));
    source.report(10);
    source.reads.remove().complete(answer("a", 5, 9));
    member.advanceSeconds(0);
    source.reads.remove().complete(answer("b", 10, 10));
    assertThat(query.result()).isEqualTo("b@10");
  }

  @Test
  void aFailedReadALostSubscriptionAndAStopReleaseTheWaiters() {
    Future<String> failed = block(5, answer("a", 5, 9));
    source.report(10);
    source.reads.remove().fail(EtcdError.TOO_MANY_REQUESTS.exception());
    Future<String> lost = block(5, answer("a", 5, 9));
    source.subscribers.get(0).onEnd();
    Future<String> stopped = block(5, answer("a", 5, 9));
    queries.close();

    assertThat(List.of(failed.result(), lost.result(), stopped.result())).containsOnly("a@5");
    assertThat(queries.mustWait(5, answer("a", 5, 9))).isFalse();
  }

  @Test
  @Covers("G6")
  void onlyStaleQueriesOutlastTheLossOfTheLeader() {
    Future<String> consistent = block(ReadMode.CONSISTENT, 5, answer("held", 5, 9));
    Future<String> byDefault = block(ReadMode.DEFAULT, 5, answer("held", 5, 9));
    Future<String> stale = block(ReadMode.STALE, 5, answer("held", 5, 9));

    member.leaderlessSinceNs = member.nowNs;
    member.advanceSeconds(2); // an election
    member.leaderlessSinceNs = Long.MAX_VALUE;
    member.advanceSeconds(10);
    assertThat(List.of(consistent, byDefault, stale)).noneMatch(Future::isComplete);

    member.leaderlessSinceNs = member.nowNs;
    member.advanceSeconds(4);
    assertThat(consistent.cause()).hasMessageContaining("no leader");
    assertThat(byDefault.cause()).hasMessageContaining("no leader");
    assertThat(stale.isComplete()).isFalse();
  }

  @Test
  @Covers("G5")
  void withoutALeaderAListOfServicesIsAnsweredButNotAtOnce() {
    source.needsLeader = false;
    member.leaderlessSinceNs = 0;
    member.advanceSeconds(10);
    Future<String> query = block(5, answer("a", 5, 9));
    member.advanceSeconds(2);
    assertThat(query.isComplete()).isFalse();
    member.advanceSeconds(1);
    assertThat(query.result()).isEqualTo("a@5");
  }

  @Test
  @Covers("G6")
  void aConsistentQueryEndsWithANewRead() {
    Future<String> changed = block(ReadMode.CONSISTENT, 5, answer("held", 5, 9));
    member.advanceSeconds(WAIT_SECONDS);
    source.reads.remove().complete(answer("free", 3, 10));
    assertThat(changed.result()).isEqualTo("free@10");

    Future<String> unchanged = block(ReadMode.CONSISTENT, 7, answer("held", 5, 9));
    member.advanceSeconds(WAIT_SECONDS);
    source.reads.remove().complete(answer("held", 5, 10));
    assertThat(unchanged.result()).isEqualTo("held@7");

    Future<String> cutOff = block(ReadMode.CONSISTENT, 5, answer("held", 5, 9));
    member.advanceSeconds(WAIT_SECONDS);
    source.reads.remove().fail(EtcdError.NO_LEADER.exception());
    assertThat(cutOff.failed()).isTrue();
  }

  private static final class FakeMember implements BlockingQueries.Member {

    private record Timer(long dueNs, Runnable task) {}

    private final List<Timer> timers = new ArrayList<>();
    private long nowNs;
    private long leaderlessSinceNs = Long.MAX_VALUE;

    void advanceSeconds(long seconds) {
      long endNs = nowNs + TimeUnit.SECONDS.toNanos(seconds);
      while (true) {
        Optional<Timer> next = timers.stream().min(Comparator.comparingLong(Timer::dueNs));
        if (next.isEmpty() || next.get().dueNs() > endNs) {
          nowNs = endNs;
          return;
        }
        timers.remove(next.get());
        nowNs = next.get().dueNs();
        next.get().task().run();
      }
    }

    @Override
    public long nowNs() {
      return nowNs;
    }

    @Override
    public Runnable timer(long delayNs, Runnable task) {
      Timer timer = new Timer(nowNs + delayNs, task);
      timers.add(timer);
      return () -> timers.remove(timer);
    }

    @Override
    public long revision() {
      return 100;
    }

    @Override
    public boolean isLeaderlessOrLagging() {
      return leaderlessSinceNs <= nowNs - TimeUnit.SECONDS.toNanos(3);
    }
  }

  private static final class FakeSource implements BlockingQueries.Source {
    private final List<Subscriber> subscribers = new ArrayList<>();
    private final Deque<Promise<IndexedResult>> reads = new ArrayDeque<>();
    private int readCount;
    private boolean exactIndex = true;
    private boolean needsLeader = true;

    void report(long revision) {
      List.copyOf(subscribers).forEach(subscriber -> subscriber.onChange(revision));
    }

    void changeTo(IndexedResult result) {
      report(result.revision());
      reads.remove().complete(result);
    }

    @Override
    public Future<IndexedResult> read() {
      readCount++;
      reads.add(Promise.promise());
      return reads.getLast().future();
    }

    @Override
    public Runnable subscribe(long afterRevision, Subscriber subscriber) {
      subscribers.add(subscriber);
      return () -> subscribers.remove(subscriber);
    }

    @Override
    public boolean hasExactIndex() {
      return exactIndex;
    }

    @Override
    public boolean needsLeader() {
      return needsLeader;
    }
  }
}
