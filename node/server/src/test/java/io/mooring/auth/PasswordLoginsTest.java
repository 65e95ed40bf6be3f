package io.mooring.auth;

import static io.mooring.auth.Accounts.NO_DEADLINE;
import static io.mooring.auth.Accounts.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.PasswordsResponse;
import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.PasswordSync;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which logins cost a hash, on two members that each apply changes of users when the test says. */
class PasswordLoginsTest {

  private Member a;
  private Member b;
  private String hash;

  /** Of {@link #b}, which asks {@link #a}. */
  private PasswordSync sync;

  private int transferred;

  private static final class Member {
    final LoginPool pool = new LoginPool(1, new MemoryAccount(1 << 20), Accounts::fatal);
    final PasswordHasher hasher = new PasswordHasher(pool, 4);
    final CompletableFuture<Boolean> unblocked = new CompletableFuture<>();
    final Accounts users;
    final CredentialCache logins;

    Member(Path directory) throws Exception {
      users = new Accounts(directory);
      logins = new CredentialCache(users.consensus, hasher);
    }

    String hash(String password) {
      return await(hasher.hash(users.loop, NO_DEADLINE, "any", password));
    }

    Future<Void> logIn(String user, String password) {
      return logins.verify(users.loop, NO_DEADLINE, users.view().auth(), user, password);
    }

    void assertRefusedAfterAHash(String user, String password) {
      long before = hasher.checks();
      assertThatThrownBy(() -> await(logIn(user, password)))
          .hasMessage(EtcdError.AUTH_FAILED.text());
      assertThat(hasher.checks()).isEqualTo(before + 1);
    }

    void blockHashes() {
      pool.run(users.loop, NO_DEADLINE, "any", unblocked, unblocked::join);
    }

    /** The version that the other member has reported to this one. */
    long reportedVersion;

    PasswordSync syncOver(PasswordSync.Network network) {
      return new PasswordSync(
          logins,
          () -> users.view().auth(),
          () -> List.of(1L),
          memberId -> reportedVersion,
          network);
    }
  }

  @BeforeEach
  void start(@TempDir Path first, @TempDir Path second) throws Exception {
    a = new Member(first);
    b = new Member(second);
    hash = a.hash("secret");
    add("bob");
    sync =
        b.syncOver((memberId, request, timeoutNs) -> {
          PasswordsResponse page = a.logins.page(request);
          transferred += page.getPasswordsCount();
          return Future.succeededFuture(page);
        });
  }

  private void add(String user) {
    a.users.add(user, hash);
    b.users.add(user, hash);
  }

  @AfterEach
  void close() {
    for (Member member : List.of(a, b)) {
      member.pool.close();
      member.unblocked.complete(true);
      member.users.close();
    }
  }

  @Test
  void aMemberIsNotPolledWhileItReportsTheFetchedVersion() {
    AtomicInteger calls = new AtomicInteger();
    PasswordSync counted =
        b.syncOver((memberId, request, timeoutNs) -> {
          calls.incrementAndGet();
          return Future.succeededFuture(a.logins.page(request));
        });
    b.reportedVersion = a.logins.version();
    await(counted.run());
    await(counted.run());
    assertThat(calls).hasValue(1);

    await(a.logIn("bob", "secret"));
    b.reportedVersion = a.logins.version();
    await(counted.run());
    await(b.logIn("bob", "secret"));
    assertThat(b.hasher.checks()).isZero();
  }

  @Test
  void onlyTheRightPasswordIsRemembered() {
    await(a.logIn("bob", "secret"));
    for (int i = 0; i < 2; i++) {
      a.assertRefusedAfterAHash("bob", "wrong");
      a.assertRefusedAfterAHash("nobody", "secret");
    }
    await(a.logIn("bob", "secret"));
    await(a.logIn("bob", "\ufeffsecret\r"));
    await(a.logins.check(a.users.loop, NO_DEADLINE, "bob:secret"));
    assertThat(a.hasher.checks()).isEqualTo(5);
  }

  @Test
  void aKnownPasswordPassesAFullQueue() {
    await(a.logIn("bob", "secret"));
    a.blockHashes();
    for (int i = 0; i < Limits.PASSWORDS_PER_USER; i++) {
      a.logIn("bob", "wrong " + i);
    }
    assertThatThrownBy(() -> await(a.logIn("bob", "one more")))
        .hasMessageContaining(EtcdError.TOO_MANY_REQUESTS.text());
    assertThat(a.logIn("bob", "secret").succeeded()).isTrue();
  }

  @Test
  void aMemberThatLagsBringsNoOldPasswordBack() {
    add("eve");
    await(a.logIn("bob", "secret"));
    await(a.logIn("eve", "secret"));
    sync.run();
    assertThat(b.logins.size()).isEqualTo(2);

    b.users.changePassword("bob", b.hash("new"));
    b.users.delete("eve");
    b.assertRefusedAfterAHash("bob", "secret");
    b.assertRefusedAfterAHash("eve", "secret");
    sync.run();
    assertThat(b.logins.size()).isZero();
  }

  @Test
  void aMemberThatLagsLearnsAPasswordWhenItHasAppliedIt() {
    String changed = a.hash("new");
    a.users.changePassword("bob", changed);
    await(a.logIn("bob", "new"));
    sync.run();
    assertThat(b.logins.size()).isZero();

    b.users.changePassword("bob", changed);
    sync.run();
    await(b.logIn("bob", "new"));
    assertThat(b.hasher.checks()).isZero();
  }

  @Test
  void aPasswordThatIsLearnedWhileItWaitsIsNotHashed() {
    b.blockHashes();
    Future<Void> waiting = b.logIn("bob", "secret");
    await(a.logIn("bob", "secret"));
    sync.run();
    b.unblocked.complete(true);
    await(waiting);
    assertThat(b.hasher.checks()).isZero();
  }

  @Test
  void allPagesAreFetchedAndThenNoneWhileNothingChanges() {
    int users = 130;
    for (int i = 0; i < users; i++) {
      add("s" + i);
      await(a.logIn("s" + i, "secret"));
    }
    sync.run();
    sync.run();
    assertThat(b.logins.size()).isEqualTo(users);
    assertThat(transferred).isEqualTo(users);

    await(a.logIn("bob", "secret"));
    sync.run();
    assertThat(b.logins.size()).isEqualTo(users + 1);
  }

  @Test
  void aSilentMemberDelaysNoLoginAndIsAskedAgainAfterTheTimeout() {
    List<Promise<PasswordsResponse>> calls = new ArrayList<>();
    PasswordSync unanswered =
        b.syncOver((memberId, request, timeoutNs) -> Future.future(calls::add));
    unanswered.run();
    unanswered.run();
    await(b.logIn("bob", "secret"));
    assertThat(calls).hasSize(1);

    calls.get(0).fail("no answer in time");
    unanswered.run();
    assertThat(calls).hasSize(2);
  }
}
