package io.mooring.catalogue.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.base.Budget.Priority;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.machine.mvcc.InlineReadBudget;
import io.mooring.net.http.MemberFixture;
import io.mooring.read.HeaderWriter;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.OpenAccess;
import io.mooring.service.local.LocalClient;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On a real state machine, which applies each request at once. */
class TransactionsTest {

  private static final SimScheduler SCHEDULER = new SimScheduler(1);

  private static MemberFixture member;
  private static Loop loop;
  private static Transactions transactions;
  private static Requester root;

  @BeforeAll
  static void open(@TempDir Path directory) throws Exception {
    member = new MemberFixture(directory);
    loop = SCHEDULER.loop("client");
    LocalClient.Methods methods =
        new LocalClient.Methods(null, TransactionsTest::apply, null, null, null);
    transactions =
        new Transactions(
            new LocalClient(
                member.consensus, OpenAccess.over(member.consensus, loop), methods, null));
    root = Requester.member(loop);
  }

  @AfterAll
  static void close() throws Exception {
    member.close();
  }

  private static Future<ReplyBuffer> apply(CallContext context, TxnRequest txn) {
    Outcome outcome =
        member.consensus.applyNow(
            Command.newBuilder().setTxn(txn).build(), InlineReadBudget.unlimited());
    if (outcome.rejection() != null) {
      return Future.failedFuture(outcome.rejection().exception());
    }
    HeaderWriter headers = new HeaderWriter(1, 1, () -> 1);
    return Future.succeededFuture(
        ReplyBuffer.forWrite(
            headers.encode(outcome.response(), outcome.revision()), member.budget));
  }

  private static Transactions.Result commit(TxnBuilder transaction) {
    return transactions.commit(root, transaction).result();
  }

  private static ReadResult read(Read... reads) {
    return transactions.read(root, Consistency.LOCAL, reads).result();
  }

  /** Appends to a value, while another writer does so between the first reads and their writes. */
  private static Future<Integer> append(String key, int interferences) {
    Read value = Read.key(key);
    AtomicInteger attempts = new AtomicInteger();
    Future<Integer> update =
        transactions.update(
            Requester.member(loop),
            List.of(value),
            found -> {
              StoredKey stored = found.one(value);
              if (attempts.incrementAndGet() <= interferences) {
                commit(new TxnBuilder().put(key, stored.text() + "o"));
              }
              if (interferences == Integer.MAX_VALUE) {
                SCHEDULER.advance(TimeUnit.MILLISECONDS.toNanos(500));
              }
              TxnBuilder write = new TxnBuilder().ifUnchanged(stored).put(key, stored.text() + "!");
              return Decision.commit(write, attempts.get());
            });
    SCHEDULER.runUntil(update::isComplete, 1_000);
    return update;
  }

  @Test
  void anUpdateBeginsAgainAndLosesNoOtherWrite() {
    assertThat(append("often", 50).result()).isEqualTo(51);
    Read value = Read.key("often");
    assertThat(read(value).one(value).text()).isEqualTo("o".repeat(50) + "!");
  }

  @Test
  void anUpdateGivesUpAtItsDeadlineWithoutAWrite() {
    assertThat(append("always", Integer.MAX_VALUE).cause())
        .hasMessageContaining("deadline exceeded");
    Read value = Read.key("always");
    assertThat(read(value).one(value).text()).matches("o+");
  }

  @Test
  void onlyThePutOfAValueTakesATransactionOffTheReserve() {
    TxnBuilder marks = new TxnBuilder().delete("a").touch("mark");
    TxnBuilder release = new TxnBuilder().put("a", "1").onReserve();

    assertThat(new TxnBuilder().nested(marks).nested(release).priority())
        .isEqualTo(Priority.REMOVAL);
    assertThat(new TxnBuilder().nested(release).put("b", "1").priority())
        .isEqualTo(Priority.ORDINARY);
    assertThat(marks.otherwise(new TxnBuilder().put("b", "1")).priority())
        .isEqualTo(Priority.ORDINARY);
  }

  @Test
  void aFailedReadAfterAWriteReportsTheWriteAsApplied() {
    long revision = commit(new TxnBuilder().put("written", "1")).revision();
    Read value = Read.key("written");
    Read refused = Read.key("written").atRevision(revision + 1);

    assertThat(transactions.readAfterWrite(root, List.of(value)).result().one(value).text())
        .isEqualTo("1");
    assertThat(transactions.readAfterWrite(root, List.of(refused)).cause())
        .hasMessageContaining("mooring: the write was applied");
  }

  @Test
  void readsAreFoundByTheirNamesAndContinueAfterAPage() {
    commit(new TxnBuilder().put("p/a", "1").put("p/b", "2").put("p/c", "3").put("p0", "4"));
    Read page = Read.prefix("p/").limit(2);
    Read absent = Read.key("p/");
    ReadResult found = read(absent, page);

    assertThat(found.one(absent).exists()).isFalse();
    assertThat(found.all(page)).map(StoredKey::key).containsExactly("p/a", "p/b");
    assertThat(found.hasMore(page)).isTrue();
    assertThat(found.count(page)).isEqualTo(3);
    Read rest = Read.of(Keys.prefix("p/").after(found.all(page).get(1)));
    assertThat(read(rest).all(rest)).map(StoredKey::text).containsExactly("3");
  }

  @Test
  void theAlternativeRunsUnderItsOwnConditions() {
    long revision = commit(new TxnBuilder().put("n/a", "1")).revision();
    for (long expected : new long[] {revision + 1, revision}) {
      Transactions.Result result =
          commit(
              new TxnBuilder()
                  .ifAbsent(Keys.prefix("n/"))
                  .otherwise(new TxnBuilder().ifModRevision("n/a", expected).delete("n/a")));
      assertThat(result.succeeded()).isFalse();
      assertThat(result.nestedSucceeded()).isEqualTo(expected == revision);
    }
    assertThat(commit(new TxnBuilder().ifAbsent(Keys.prefix("n/"))).succeeded()).isTrue();
  }
}
