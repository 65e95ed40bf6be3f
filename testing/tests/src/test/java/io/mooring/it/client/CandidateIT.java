package io.mooring.it.client;

import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static io.mooring.it.client.Waits.next;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.BlockingClient;
import io.mooring.client.Candidate;
import io.mooring.client.Election;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.Session;
import io.mooring.client.internal.Internals;
import io.mooring.testkit.ClusterMember;
import io.mooring.testkit.MooringExtension;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** {@link Election#whileLeading}: what starts a task, what stops it, and what follows. */
@Execution(ExecutionMode.SAME_THREAD)
@Tag("gate")
class CandidateIT {

  @RegisterExtension static final MooringExtension MOORING = new MooringExtension();

  private final ClusterMember member = MOORING.cluster().member(0);
  private final MooringClient client = Clients.builder(member).sessionTtl(Waits.LIMIT).build();
  private final BlockingClient store = client.blocking();
  private final Election election = client.election("/election");

  /** The holds with which tasks have begun. */
  private final BlockingQueue<Hold> runs = new LinkedBlockingQueue<>();

  @AfterEach
  void close() {
    client.close();
  }

  private void leadUntilInterrupted(Hold leadership) throws InterruptedException {
    runs.add(leadership);
    new CountDownLatch(1).await();
  }

  private long candidates() {
    return store.execute(Get.prefix("/election/").countOnly()).count();
  }

  @Test
  void aLossInterruptsTheTaskAndTheCandidateStandsAgain() throws InterruptedException {
    try (Candidate candidate = election.whileLeading("a", this::leadUntilInterrupted)) {
      Hold first = next(runs);
      assertThat(store.leader(election).orElseThrow().value()).hasToString("a");

      store.delete(first.key());
      Hold second = next(runs);
      get(client.leases().revoke(store.session().leaseId()));
      Hold third = next(runs);

      assertThat(second.token()).isStrictlyBetween(first.token(), third.token());
      assertThat(third.isHeld()).isTrue();
      assertThat(candidate.ended()).isNotDone();
    }
    assertThat(candidates()).isZero();
  }

  @Test
  void aTaskThatReturnsOrThrowsLetsTheNextLeadAndRunsAgain() throws InterruptedException {
    AtomicInteger count = new AtomicInteger();
    Hold rival = store.campaign(election, "rival");
    CompletableFuture<Void> rivalIsQueued = new CompletableFuture<>();
    Candidate candidate =
        election.whileLeading(
            "a",
            leadership -> {
              switch (count.incrementAndGet()) {
                case 1 -> rivalIsQueued.get();
                case 2 -> throw new IOException("expected by the test");
                default -> leadUntilInterrupted(leadership);
              }
            });
    rival.close();
    eventually("the first run").until(() -> count.get() == 1);
    CompletableFuture<Hold> again = election.campaign("rival");
    eventually("the rival's key").until(() -> candidates() == 2);
    rivalIsQueued.complete(null);

    rival = get(again);
    eventually("the candidate's new key").until(() -> candidates() == 2);
    assertThat(count).hasValue(1);
    rival.close();

    assertThat(next(runs).isHeld()).isTrue();
    assertThat(count).hasValue(3);
    candidate.close();
  }

  @Test
  void aClosedLeaderResignsOnlyWhenItsTaskHasReturned() throws InterruptedException {
    CompletableFuture<Void> cleanedUp = new CompletableFuture<>();
    Candidate candidate =
        election.whileLeading(
            "a",
            leadership -> {
              runs.add(leadership);
              cleanedUp.join(); // ignores the interrupt
            });
    Hold leadership = next(runs);

    CompletableFuture<Void> closing = candidate.closeAsync();
    get(leadership.ended());
    assertThat(leadership.isHeld()).isFalse();
    store.execute(leadership, Put.of("/last-words", ""));
    assertThat(closing).isNotDone();
    assertThat(candidate.ended()).isNotDone();

    cleanedUp.complete(null);
    get(closing);
    get(candidate.ended());
    assertThat(candidates()).isZero();
  }

  @Test
  void aCandidateThatIsClosedWhileItWaitsLeavesNoKeyAndNeverRuns() {
    try (Hold rival = store.campaign(election, "rival")) {
      election.whileLeading("at once", runs::add).close();
      Candidate queued = election.whileLeading("queued", runs::add);
      eventually("the candidate's key").until(() -> candidates() == 2);
      queued.close();
      assertThat(candidates()).isOne();
      assertThat(rival.isHeld()).isTrue();
    }
    assertThat(runs).isEmpty();
  }

  @Test
  void aTaskMayCloseItsOwnCandidate() {
    CompletableFuture<Candidate> own = new CompletableFuture<>();
    own.complete(
        election.whileLeading(
            "a",
            leadership -> {
              own.join().close();
              runs.add(leadership);
            }));
    get(own.join().ended());
    assertThat(runs).hasSize(1);
    assertThat(candidates()).isZero();
  }

  @Test
  void closingTheClientEndsTheLeaderAndThoseThatWait() throws InterruptedException {
    Candidate leader = election.whileLeading("a", this::leadUntilInterrupted);
    next(runs);
    Candidate waiter = election.whileLeading("b", this::leadUntilInterrupted);
    eventually("the second key").until(() -> candidates() == 2);

    client.close();

    get(leader.ended());
    get(waiter.ended());
    get(election.whileLeading("late", runs::add).ended());
    assertThat(runs).isEmpty();
  }

  @Test
  void theEndOfAGivenSessionEndsTheCandidate() throws InterruptedException {
    Session session = store.openSession(Waits.LIMIT);
    Candidate candidate =
        election.withSession(session).whileLeading("a", this::leadUntilInterrupted);
    next(runs);
    session.close();
    assertFails(candidate.ended(), Reason.SESSION_LOST);
    get(candidate.closeAsync());
  }

  @Test
  void aRefusalOrAnErrorEndsTheCandidate() {
    assertFails(
        election.whileLeading("x".repeat(2 << 20), runs::add).ended(), Reason.INVALID_REQUEST);

    Error fatal = new LinkageError("expected by the test");
    Candidate broken =
        election.whileLeading(
            "a",
            leadership -> {
              throw fatal;
            });
    assertThatThrownBy(() -> get(broken.ended())).isSameAs(fatal);
    assertThat(candidates()).isZero();
  }

  @Test
  void aCandidateOutlastsAnOutage() throws InterruptedException {
    member.kill();
    try (MooringClient hasty = Clients.builder(member).timeout(Duration.ofMillis(500)).build();
        Candidate candidate =
            hasty.election("/election").whileLeading("a", this::leadUntilInterrupted)) {
      eventually("a failed campaign")
          .until(() -> Internals.transport(hasty).stats.failures.sum() > 0);
      member.restart();
      next(runs);
      assertThat(candidate.ended()).isNotDone();
    }
  }
}
