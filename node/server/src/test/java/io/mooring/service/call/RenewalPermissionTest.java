package io.mooring.service.call;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.internalpb.Command;
import io.mooring.auth.Accounts;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Machine;
import io.mooring.machine.View;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.lease.Lease;
import io.mooring.machine.lease.LeaseTable;
import io.mooring.read.LeaseReader;
import io.mooring.simulated.SimScheduler;
import io.vertx.core.Future;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A renewal reads the keys of its lease only when they or the permissions have changed. */
class RenewalPermissionTest {

  private static final long LEASE = 7;

  private final SimScheduler sim = new SimScheduler(1);
  private final Loop loop = sim.loop("client");
  private final List<Runnable> storageReads = new ArrayList<>();
  private final RenewalCache cache = new RenewalCache();
  private Accounts accounts;
  private AccessControl access;

  @BeforeEach
  void aliceHasALeaseWithAKey(@TempDir Path directory) throws Exception {
    accounts = new Accounts(directory);
    access = OpenAccess.over(accounts.consensus, new LeaseReader(loop, storageReads::add), cache);
    accounts.add("bob", "$2a$04$");
    asRoot("auth { role_add { name: 'r' } }");
    asRoot(
        "auth { role_grant_permission { name: 'r' perm { permType: WRITE key: 'a' range_end: 'b' }"
            + " } }");
    asRoot("auth { user_grant_role { user: 'alice' role: 'r' } }");
    asRoot("lease_grant { ID: 7 TTL: 60 }");
    asRoot("put { key: 'a1' lease: 7 }");
  }

  @AfterEach
  void close() {
    accounts.close();
  }

  @Test
  void onlyTheFirstRenewalReadsStorage() throws Exception {
    assertThat(renew("alice")).isNull();
    asRoot("put { key: 'a1' value: 'changed' lease: 7 }");
    asRoot("put { key: 'unrelated' }");

    assertThat(begin(current("alice")).succeeded()).isTrue();
    assertThat(storageReads).isEmpty();
  }

  @Test
  void anotherUserIsStillChecked() {
    assertThat(renew("alice")).isNull();

    assertThat(renew("bob")).isEqualTo(EtcdError.PERMISSION_DENIED);
    assertThat(renew("")).isEqualTo(EtcdError.USER_EMPTY);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put { key: 'secret' lease: 7 }",
        "txn { success { request_txn { success { request_put { key: 'secret' lease: 7 } } } } }",
        "auth { user_revoke_role { name: 'alice' role: 'r' } }",
        "auth { role_revoke_permission { role: 'r' key: 'a' range_end: 'b' } }",
        "auth { role_delete { role: 'r' } }",
        "auth { user_delete { name: 'alice' } }"
      })
  void aChangeTakesEffectImmediately(String change) throws Exception {
    assertThat(renew("alice")).isNull();

    asRoot(change);

    assertThat(renew("alice")).isEqualTo(EtcdError.PERMISSION_DENIED);
    assertThat(renew("alice")).isEqualTo(EtcdError.PERMISSION_DENIED);
  }

  @Test
  void aCheckThatEndsAfterAKeyWasAttachedDoesNotCoverThatKey() throws Exception {
    Future<View> slow = begin(current("alice"));
    storageReads.remove(0).run();
    asRoot("put { key: 'secret' lease: 7 }");
    assertThat(finish(slow)).isNull();

    assertThat(renew("alice")).isEqualTo(EtcdError.PERMISSION_DENIED);
  }

  @Test
  void anOutdatedTokenIsRejectedAfterACurrentOneHasPassed() {
    Caller outdated = current("alice");
    accounts.add("carol", "$2a$04$");
    assertThat(renew("alice")).isNull();

    assertThat(finish(begin(outdated))).isEqualTo(EtcdError.OLD_AUTH_REVISION);
  }

  @Test
  void aLeaseThatReusesAnIdIsCheckedAgain() throws Exception {
    assertThat(renew("alice")).isNull();

    asRoot("lease_revoke { ID: 7 }");
    asRoot("lease_grant { ID: 7 TTL: 60 }");
    asRoot("put { key: 'secret' lease: 7 }");

    assertThat(renew("alice")).isEqualTo(EtcdError.PERMISSION_DENIED);
  }

  /** A restore resets the versions of the keys, so it must also invalidate every entry. */
  @Test
  void aRestoredMachineHasNewPermissionTokens() {
    View view = accounts.consensus.view();
    View restored = Machine.restore(view.engine()).view(view.engine());

    assertThat(Authorizer.permissionsToken(restored.auth(), current("alice")))
        .isNotNull()
        .isNotEqualTo(Authorizer.permissionsToken(view.auth(), current("alice")));
  }

  @Test
  void theCacheDropsRevokedLeasesAndKeepsAllOthers() {
    int live = 100;
    LeaseTable.Editor leases = LeaseTable.EMPTY.edit();
    for (long id = 1; id <= 5_000; id++) {
      Lease lease = new Lease(id, 60, 0, id);
      leases.put(lease);
      cache.add(lease, "permissions", leases.freeze());
      if (id >= live) {
        leases.remove(id);
      }
      assertThat(cache.size()).isLessThan(2 * live);
    }

    for (long id = 1; id < live; id++) {
      assertThat(cache.contains(new Lease(id, 60, 0, id), "permissions")).isTrue();
    }
  }

  @Test
  void theCacheDropsEarlierVersionsOfALease() {
    LeaseTable.Editor leases = LeaseTable.EMPTY.edit();
    Lease lease = new Lease(LEASE, 60, 0, 1);
    for (int i = 0; i < 100; i++) {
      lease = lease.withKeyAttached();
      leases.put(lease);
      cache.add(lease, "permissions", leases.freeze());
    }

    assertThat(cache.size()).isOne();
    assertThat(cache.contains(lease, "permissions")).isTrue();
  }

  /** The lease limit allows 256 bytes per lease, of which a leader needs about 200 elsewhere. */
  @Test
  void anEntryFitsInTheHeapThatIsChargedPerLease() {
    int count = 100_000;
    LeaseTable.Editor editor = LeaseTable.EMPTY.edit();
    for (long id = 1; id <= count; id++) {
      editor.put(new Lease(id, 60, 0, id));
    }
    LeaseTable leases = editor.freeze();

    long before = usedHeap();
    for (long id = 1; id <= count; id++) {
      cache.add(leases.get(id), "permissions", leases);
    }
    long bytesPerEntry = (usedHeap() - before) / count;

    assertThat(cache.size()).isEqualTo(leases.size());
    assertThat(bytesPerEntry).isLessThan(80); // 67 without compact object headers
  }

  /** The serial collector leaves dead objects in place, except in each fourth full collection. */
  private static long usedHeap() {
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      System.gc();
      least = Math.min(least, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
    }
    return least;
  }

  private WireError renew(String user) {
    return finish(begin(current(user)));
  }

  private Caller current(String user) {
    return new Caller(user, accounts.consensus.view().auth().revision());
  }

  private Future<View> begin(Caller caller) {
    CallContext context =
        new CallContext(loop, CallContext.NO_DEADLINE, Credentials.of(caller), false);
    List<Future<View>> renewal = new ArrayList<>();
    loop.execute(() -> renewal.add(access.authorizeRenewal(context, LEASE)));
    sim.runReady();
    return renewal.get(0);
  }

  /** Returns why a renewal is rejected, or null. */
  private WireError finish(Future<View> renewal) {
    storageReads.forEach(Runnable::run);
    storageReads.clear();
    sim.runReady();
    return renewal.succeeded() ? null : ((EtcdException) renewal.cause()).error();
  }

  private void asRoot(String command) throws TextFormat.ParseException {
    Command.Builder parsed = Command.newBuilder().setUser("root").setAuthRevision(-1);
    TextFormat.merge(command, parsed);
    assertThat(accounts.consensus.applyNow(parsed.build()).rejection()).as(command).isNull();
  }
}
