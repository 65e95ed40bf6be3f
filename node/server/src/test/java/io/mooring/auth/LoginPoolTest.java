package io.mooring.auth;

import static io.mooring.auth.Accounts.NO_DEADLINE;
import static io.mooring.auth.Accounts.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.EtcdError;
import io.mooring.api.testing.Covers;
import io.mooring.base.MemoryAccount;
import io.mooring.eventloop.ThreadLoop;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A pool with one thread, which is busy until the test releases it. */
class LoginPoolTest {

  private static final int MAX_CALLERS = 2_000;

  private final ThreadLoop loop = new ThreadLoop("caller", Accounts::fatal);
  private final LoginPool pool =
      new LoginPool(
          1, new MemoryAccount((long) MAX_CALLERS * LoginPool.CALLER_BYTES), Accounts::fatal);
  private final CountDownLatch busy = new CountDownLatch(1);
  private final CountDownLatch released = new CountDownLatch(1);

  /** The tasks that have run, in order. */
  private final List<String> ran = new CopyOnWriteArrayList<>();

  @BeforeEach
  void occupyTheThread() throws Exception {
    pool.run(
        loop,
        NO_DEADLINE,
        "somebody",
        "a long task",
        () -> {
          busy.countDown();
          return waitFor(released);
        });
    busy.await();
  }

  private static boolean waitFor(CountDownLatch latch) {
    try {
      latch.await();
      return true;
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @AfterEach
  void close() {
    released.countDown();
    pool.close();
    loop.close();
  }

  private Future<String> run(String user, String key) {
    return run(NO_DEADLINE, user, key);
  }

  private Future<String> run(long deadlineNs, String user, String key) {
    return pool.run(
        loop,
        deadlineNs,
        user,
        key,
        () -> {
          ran.add(user + " " + key);
          return "result " + key;
        });
  }

  @Test
  void equalTasksOfAUserRunOnce() {
    List<Future<String>> results = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      results.add(run("alice", "a" + i % 2));
    }
    Future<String> other = run("bob", "a0");
    released.countDown();
    for (int i = 0; i < 1_000; i++) {
      assertThat(await(results.get(i))).isEqualTo("result a" + i % 2);
    }
    await(other);
    assertThat(ran).containsExactlyInAnyOrder("alice a0", "alice a1", "bob a0");
    assertThat(pool.waiting()).isZero();
  }

  @Test
  @Covers({"X12", "G9"})
  void manyPasswordsOfOneUserDoNotDelayOthers() {
    for (int i = 0; i < 50; i++) {
      run("root", "guess " + i);
    }
    Future<String> alice = run("alice", "right");
    released.countDown();
    await(alice);
    assertThat(ran.indexOf("alice right")).isLessThanOrEqualTo(1);
  }

  @Test
  @Covers("X12")
  void tooManyPasswordsOfOneUserAreRefused() {
    List<Future<String>> guesses = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      guesses.add(run("root", "guess " + i));
    }
    assertRefused(guesses.get(99), EtcdError.TOO_MANY_REQUESTS);
    Future<String> shared = run("root", "guess 1");
    released.countDown();
    assertThat(await(guesses.get(0))).isEqualTo("result guess 0");
    assertThat(await(shared)).isEqualTo("result guess 1");
    assertThat(ran).hasSizeBetween(2, 64);
  }

  @Test
  void tooManyCallersAreRefused() {
    Future<String> last = Future.succeededFuture();
    for (int i = 0; i <= MAX_CALLERS; i++) {
      last = run("user " + i, "");
    }
    assertRefused(last, EtcdError.TOO_MANY_REQUESTS);
  }

  @Test
  void theRefusalEndsWithItsCause() {
    List<Future<String>> flood = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      flood.add(run("root", "guess " + i));
    }
    assertRefused(flood.get(99), EtcdError.TOO_MANY_REQUESTS);
    for (int i = 0; i <= MAX_CALLERS; i++) {
      flood.add(run("user " + i, ""));
    }
    assertRefused(flood.get(flood.size() - 1), EtcdError.TOO_MANY_REQUESTS);

    released.countDown();
    flood.forEach(login -> await(login.otherwise("refused")));

    for (int i = 0; i < 100; i++) {
      assertThat(await(run("root", "right " + i))).isEqualTo("result right " + i);
    }
  }

  @Test
  void callersThatAreTooLateAreDroppedBeforeTheirTaskRuns() {
    Future<String> late = run(loop.nowNs() - 1, "alice", "late");
    Future<String> shared = run("bob", "shared");
    Future<String> lateShared = run(loop.nowNs() - 1, "bob", "shared");
    released.countDown();
    assertRefused(late, EtcdError.DEADLINE_EXCEEDED);
    assertRefused(lateShared, EtcdError.DEADLINE_EXCEEDED);
    assertThat(await(shared)).isEqualTo("result shared");
    assertThat(ran).containsExactly("bob shared");
  }

  @Test
  void aTaskThatThrowsFailsItsCallersAndNoOthers() {
    Future<String> broken =
        pool.run(
            loop,
            NO_DEADLINE,
            "alice",
            "broken",
            () -> {
              throw new IllegalStateException("broken");
            });
    Future<String> next = run("alice", "next");
    released.countDown();
    assertThatThrownBy(() -> await(broken)).hasMessage("broken");
    assertThat(await(next)).isEqualTo("result next");
  }

  private static void assertRefused(Future<?> future, EtcdError error) {
    assertThatThrownBy(() -> await(future)).hasMessage(error.text());
  }
}
