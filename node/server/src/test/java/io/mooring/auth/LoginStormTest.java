package io.mooring.auth;

import static io.mooring.auth.Accounts.NO_DEADLINE;
import static io.mooring.auth.Accounts.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.admission.Admission;
import io.mooring.admission.ClusterCapacity;
import io.mooring.admission.SpaceQuota;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.testing.Covers;
import io.mooring.base.HealthWarnings;
import io.mooring.base.LimitWarnings;
import io.mooring.base.MemoryAccount;
import io.mooring.base.Resources;
import io.mooring.diagnostics.ServiceStats;
import io.mooring.eventloop.VertxLoop;
import io.mooring.read.HeaderWriter;
import io.mooring.read.LeaseReader;
import io.mooring.read.ReplyBuffer;
import io.mooring.service.AuthService;
import io.mooring.service.Proposer;
import io.mooring.service.ServiceLimits;
import io.mooring.service.call.AccessControl;
import io.mooring.service.call.CallContext;
import io.mooring.service.call.CredentialCache;
import io.mooring.service.call.Credentials;
import io.mooring.service.call.DenialLog;
import io.mooring.service.call.RenewalCache;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * 10,000 clients log in within a few hundred milliseconds on one event loop, as after a restart.
 * They must share their hashes, or the test would take minutes.
 */
@Tag("gate")
class LoginStormTest {

  private static final int CLIENTS = 10_000;
  private static final long TICK_NS = 1_000_000;
  private static final int ARRIVALS_IN_TICK = 50;

  private final Vertx vertx = Vertx.vertx(VertxLoop.options());
  private final VertxLoop loop = new VertxLoop(vertx.getOrCreateContext());

  @Test
  @Covers("X12")
  void everyClientGetsAToken(@TempDir Path directory) throws Exception {
    LoginPool pool = LoginPool.of(Resources.PROCESS, new MemoryAccount(64 << 20), Accounts::fatal);
    PasswordHasher passwords = new PasswordHasher(pool, 10);
    try (Accounts accounts = new Accounts(directory)) {
      for (String user : new String[] {"a", "b", "c"}) {
        accounts.add(user, await(passwords.hash(loop, NO_DEADLINE, user, "of " + user)));
      }
      SimpleTokens tokens =
          new SimpleTokens(
              new MemoryAccount(64 << 20),
              accounts.consensus,
              TimeUnit.MINUTES.toNanos(5),
              loop::nowNs);
      accounts.consensus.sendTokensTo(tokens::onIssued);
      AuthService service = service(accounts, passwords, tokens);

      accounts.consensus.changeLeaderInNextRead(); // the member that has stopped was the leader
      Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
      CountDownLatch open = new CountDownLatch(CLIENTS);

      loop.execute(() -> arrive(service, CLIENTS, failures, open));
      assertThat(open.await(60, TimeUnit.SECONDS)).isTrue();

      assertThat(failures).isEmpty();
      assertThat(tokens.size()).isEqualTo(CLIENTS);
    } finally {
      pool.close();
      vertx.close().toCompletionStage().toCompletableFuture().get(10, TimeUnit.SECONDS);
    }
  }

  /** Lets some clients log in, and the others later. */
  private void arrive(
      AuthService service, int clients, Queue<Throwable> failures, CountDownLatch open) {
    for (int i = 0; i < ARRIVALS_IN_TICK; i++) {
      String user = String.valueOf((char) ('a' + i % 3));
      logIn(service, user).onFailure(failures::add).onComplete(done -> open.countDown());
    }
    if (clients > ARRIVALS_IN_TICK) {
      loop.timer(TICK_NS, () -> arrive(service, clients - ARRIVALS_IN_TICK, failures, open));
    }
  }

  private Future<Void> logIn(AuthService service, String user) {
    return service
        .authenticate(
            new CallContext(loop, NO_DEADLINE, Credentials.NONE, false),
            AuthenticateRequest.newBuilder().setName(user).setPassword("of " + user).build())
        .onSuccess(ReplyBuffer::close)
        .mapEmpty();
  }

  private AuthService service(Accounts accounts, PasswordHasher passwords, SimpleTokens tokens) {
    AccessControl access =
        new AccessControl(
            accounts.consensus,
            1,
            tokens,
            new LeaseReader(loop, task -> false),
            new RenewalCache(),
            new DenialLog());
    Proposer proposer =
        new Proposer(
            access,
            new HeaderWriter(1, 1, () -> 1),
            ServiceLimits.DEFAULT,
            new ServiceStats(),
            new MemoryAccount(64 << 20),
            new Admission(
                new Admission.Shared(
                    1,
                    accounts.consensus,
                    task -> false,
                    new ClusterCapacity(
                        1,
                        ClusterCapacity.UNLIMITED,
                        () -> ClusterCapacity.UNLIMITED,
                        SpaceQuota.NONE,
                        accounts.consensus::view),
                    SpaceQuota.NONE,
                    new MemoryAccount(64 << 20),
                    () -> false,
                    new LimitWarnings(new HealthWarnings())),
                1),
            null);
    CredentialCache logins = new CredentialCache(accounts.consensus, passwords);
    return new AuthService(accounts.consensus, access, proposer, passwords, logins, tokens);
  }
}
