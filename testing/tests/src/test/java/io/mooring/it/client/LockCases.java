package io.mooring.it.client;

import static io.mooring.it.client.Waits.assertFails;
import static io.mooring.it.client.Waits.eventually;
import static io.mooring.it.client.Waits.get;
import static io.mooring.it.client.Waits.next;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.mooring.api.v3electionpb.CampaignRequest;
import io.mooring.api.v3electionpb.CampaignResponse;
import io.mooring.api.v3electionpb.LeaderRequest;
import io.mooring.api.v3electionpb.LeaderResponse;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.api.v3lockpb.UnlockRequest;
import io.mooring.api.v3lockpb.UnlockResponse;
import io.mooring.client.DistributedLock;
import io.mooring.client.Election;
import io.mooring.client.Get;
import io.mooring.client.Hold;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import io.mooring.client.Put;
import io.mooring.client.Session;
import io.mooring.client.Txn;
import io.mooring.client.Watcher;
import io.mooring.it.cluster.ClientProxies;
import io.mooring.testing.Etcdctl;
import io.mooring.testing.RawClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Locks, semaphores and elections on one member, among themselves and beside etcd's recipes. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class LockCases {

  private Target target;
  private MooringClient client;
  private String name;

  abstract Target start(Path directory);

  @BeforeAll
  void connect(@TempDir Path directory) {
    target = start(directory);
    client = target.client().timeout(Waits.LIMIT).sessionTtl(Waits.LIMIT).build();
  }

  @BeforeEach
  void chooseName(TestInfo test) {
    name = "/locks/" + test.getTestMethod().orElseThrow().getName();
  }

  @AfterAll
  void disconnect() {
    if (target != null) {
      client.close();
      target.close();
    }
  }

  @Test
  void waitersOfOneSessionGetTheLockInTurnWithRisingTokens() {
    Hold holder = get(client.lock(name).acquire());
    List<CompletableFuture<Hold>> waiters = queue(client.lock(name), 3);
    while (!waiters.isEmpty()) {
      assertThat(waiters).noneMatch(CompletableFuture::isDone);
      holder.close();
      assertThat(holder.isHeld()).isFalse();
      Hold next = get(waiters.remove(0));
      assertThat(next.token()).isGreaterThan(holder.token());
      assertThat(next.isHeld()).isTrue();
      holder = next;
    }
    holder.close();
    assertThat(keys()).isEmpty();
  }

  @Test
  void aWaiterWhosePredecessorLeavesStillWaitsForTheHolder() {
    Hold holder = get(client.lock(name).acquire());
    List<CompletableFuture<Hold>> waiters = queue(client.lock(name), 2);
    waiters.get(0).cancel(false);
    awaitKeys(2);
    assertThat(get(client.lock(name).tryAcquire(Duration.ofMillis(50)))).isEmpty();
    assertThat(waiters.get(1)).isNotDone();
    holder.close();
    get(waiters.get(1)).close();
  }

  @Test
  void aWaitThatRunsOutLeavesNoKey() {
    DistributedLock lock = client.lock(name);
    try (Hold holder = get(lock.tryAcquire(Duration.ZERO)).orElseThrow()) {
      assertThat(get(lock.tryAcquire(Duration.ZERO))).isEmpty();
      assertThat(get(lock.tryAcquire(Duration.ofMillis(30)))).isEmpty();
      awaitKeys(1);
      assertThat(keys()).containsExactly(holder.key());
      CompletableFuture<Hold> timed = queue(lock, 1).get(0).orTimeout(1, TimeUnit.MILLISECONDS);
      awaitKeys(1);
      assertThat(timed).isCompletedExceptionally();
    }
  }

  @Test
  void requestsCancelledAtAnyMomentLeaveNoKey() {
    DistributedLock lock = client.lock(name);
    for (int micros = 0; micros < 4000; micros += 100) {
      CompletableFuture<Hold> request = lock.acquire().orTimeout(micros, TimeUnit.MICROSECONDS);
      Hold won = get(request.exceptionally(timeout -> null));
      if (won != null) {
        won.close();
      }
    }
    get(lock.acquire()).close();
    awaitKeys(0);
  }

  @Test
  void anInterruptedWaitLeavesNoKey() throws Exception {
    try (Hold holder = get(client.lock(name).acquire())) {
      FutureTask<Reason> waiter =
          new FutureTask<>(() -> {
            try (Hold unexpected = client.blocking().acquire(client.lock(name))) {
              throw new AssertionError(unexpected + " beside " + holder);
            } catch (MooringException e) {
              return e.reason();
            }
          });
      Thread thread = new Thread(waiter);
      thread.start();
      awaitKeys(2);
      thread.interrupt();
      assertThat(waiter.get()).isEqualTo(Reason.INTERRUPTED);
      awaitKeys(1);
    }
  }

  @Test
  void aHolderWhoseKeyIsDeletedLearnsItAndCannotWrite() {
    String data = name + ".data";
    Hold first = get(client.lock(name).acquire());
    get(first.execute(Put.of(data, "first")));
    get(client.delete(first.key()));
    assertFails(first.execute(Put.of(data, "stale")), Reason.NOT_HELD);
    get(first.ended());
    assertThat(first.isHeld()).isFalse();

    // Not even the same key, made again, revives the token.
    get(client.put(first.key(), ""));
    assertThat(get(client.execute(Txn.when(first.guard()).then(Put.of(data, "stale")))).succeeded())
        .isFalse();
    assertThat(get(client.get(data)).orElseThrow().value()).hasToString("first");
  }

  @Test
  void theEndOfASessionEndsItsHoldsAndItsWaits() {
    Session session = get(client.openSession(Waits.LIMIT));
    DistributedLock lock = client.lock(name).withSession(session);
    Hold holder = get(lock.acquire());
    CompletableFuture<Hold> waiter = queue(lock, 1).get(0);
    CompletableFuture<Hold> other = queue(client.lock(name), 1).get(0);
    session.close();
    assertThat(holder.isHeld()).isFalse();
    get(holder.ended());
    assertFails(waiter, Reason.SESSION_LOST);
    assertFails(lock.acquire(), Reason.SESSION_LOST);
    get(other).close();
  }

  @Test
  void closingTheClientEndsItsHoldsAndItsWaits() {
    MooringClient leaving = target.client().build();
    Hold holder = get(leaving.lock(name).acquire());
    CompletableFuture<Hold> waiter = queue(leaving.lock(name), 1).get(0);
    leaving.close();
    get(holder.ended());
    get(holder.closeAsync());
    eventually("the end of the wait").until(waiter::isCompletedExceptionally);
    assertFails(leaving.lock(name).acquire(), Reason.CLOSED);
    awaitKeys(0);
  }

  @Test
  void aRequestWhoseResponseIsLostQueuesOnceAndALateCopyOfItIsUndone() {
    try (ClientProxies proxies = new ClientProxies(target.clientPorts());
        MooringClient unlucky =
            MooringClient.builder().endpoints(proxies.urls()).discoverMembers(false).build()) {
      long lease = get(unlucky.session()).leaseId();
      proxies.holdResponses();
      CompletableFuture<Hold> request = unlucky.lock(name).acquire();
      awaitKeys(1);
      proxies.dropConnections();
      Hold hold = get(request);
      assertThat(keys()).containsExactly(hold.key());
      hold.close();

      get(client.execute(Put.of(hold.key(), "").withLease(lease)));
      awaitKeys(0);
    }
  }

  @Test
  void aSemaphoreAdmitsTheNextWhenAnyHolderLeaves() {
    DistributedLock semaphore = client.semaphore(name, 3);
    List<CompletableFuture<Hold>> all = queue(semaphore, 5);
    get(all.get(2));
    assertThat(get(semaphore.tryAcquire(Duration.ZERO))).isEmpty();
    assertThat(all.get(3)).isNotDone();
    get(all.get(0)).close();
    get(all.get(3));
    assertThat(get(semaphore.tryAcquire(Duration.ZERO))).isEmpty();
    assertThat(all.get(4)).isNotDone();
    get(all.get(2)).close();
    get(all.get(4));
    all.forEach(holder -> get(holder).close());
    assertThat(keys()).isEmpty();
  }

  @Test
  void anObserverSeesEachLeaderAndWhatItProclaims() throws Exception {
    Election election = client.election(name);
    BlockingQueue<String> seen = new LinkedBlockingQueue<>();
    try (Watcher observer =
        election.observe(
            leader -> seen.add(leader.map(it -> it.value().toString()).orElse("nobody")),
            error -> seen.add(error.toString()))) {
      get(observer.ready());
      assertThat(next(seen)).isEqualTo("nobody");
      assertThat(get(election.leader())).isEmpty();
      Hold first = get(election.campaign("a"));
      assertThat(next(seen)).isEqualTo("a");
      CompletableFuture<Hold> second = election.campaign("b");
      awaitKeys(2);
      get(election.proclaim(first, "a2"));
      assertThat(next(seen)).isEqualTo("a2");
      KeyValue leader = get(election.leader()).orElseThrow();
      assertThat(leader.createRevision()).isEqualTo(first.token());
      assertThat(leader.lease()).isEqualTo(get(client.session()).leaseId());
      first.close();
      assertThat(next(seen)).isEqualTo("b");
      assertFails(election.proclaim(first, "a3"), Reason.NOT_HELD);
      get(second).close();
      assertThat(next(seen)).isEqualTo("nobody");
    }
  }

  @Test
  void badArgumentsAreRefusedAtOnce() {
    assertThatIllegalArgumentException().isThrownBy(() -> client.lock(""));
    assertThatIllegalArgumentException().isThrownBy(() -> client.election(""));
    assertThatIllegalArgumentException().isThrownBy(() -> client.lock("half \ud800"));
    assertThatIllegalArgumentException().isThrownBy(() -> client.election(name).campaign("\ud800"));
    assertThatIllegalArgumentException().isThrownBy(() -> client.semaphore(name, 0));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> client.lock(name).tryAcquire(Duration.ofSeconds(-1)));
    try (Hold hold = get(client.lock(name).acquire())) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> client.election("/other").proclaim(hold, "x"));
    }
  }

  @Test
  void takesTurnsWithTheLockService() {
    try (RawClient raw = new RawClient(target.clientPorts().get(0), Waits.LIMIT.toMillis());
        Session session = get(client.openSession(Waits.LIMIT))) {
      Hold ours = get(client.lock(name).acquire());
      LockRequest request =
          LockRequest.newBuilder().setName(utf8(name)).setLease(session.leaseId()).build();
      CompletableFuture<LockResponse> theirs =
          inThread(
              () -> raw.call("v3lockpb.Lock/Lock", request, LockResponse.getDefaultInstance()));
      awaitKeys(2);
      CompletableFuture<Hold> again = queue(client.lock(name), 1).get(0);
      assertThat(theirs).isNotDone();
      ours.close();
      UnlockRequest unlock = UnlockRequest.newBuilder().setKey(get(theirs).getKey()).build();
      assertThat(again).isNotDone();
      raw.call("v3lockpb.Lock/Unlock", unlock, UnlockResponse.getDefaultInstance()).value();
      get(again).close();
    }
  }

  @Test
  void takesTurnsWithTheElectionService() {
    try (RawClient raw = new RawClient(target.clientPorts().get(0), Waits.LIMIT.toMillis())) {
      Session session = get(client.openSession(Waits.LIMIT));
      Election election = client.election(name);
      Hold ours = get(election.campaign("ours"));
      CampaignRequest request =
          CampaignRequest.newBuilder()
              .setName(utf8(name))
              .setLease(session.leaseId())
              .setValue(utf8("theirs"))
              .build();
      String service = "v3electionpb.Election/";
      CompletableFuture<CampaignResponse> theirs =
          inThread(
              () -> raw.call(service + "Campaign", request, CampaignResponse.getDefaultInstance()));
      awaitKeys(2);
      LeaderRequest who = LeaderRequest.newBuilder().setName(utf8(name)).build();
      LeaderResponse leader =
          raw.call(service + "Leader", who, LeaderResponse.getDefaultInstance()).value();
      assertThat(leader.getKv().getValue().toStringUtf8()).isEqualTo("ours");
      assertThat(theirs).isNotDone();
      ours.close();
      assertThat(get(theirs).getLeader().getRev()).isGreaterThan(ours.token());
      assertThat(get(election.leader()).orElseThrow().value()).hasToString("theirs");
      session.close();
      assertThat(get(election.leader())).isEmpty();
    }
  }

  @Test
  void takesTurnsWithEtcdctlLock() {
    Etcdctl etcdctl = new Etcdctl(target.clientPorts());
    Hold ours = get(client.lock(name).acquire());
    try (Etcdctl.Running theirs = etcdctl.start(List.of("lock", name))) {
      awaitKeys(2);
      CompletableFuture<Hold> again = queue(client.lock(name), 1).get(0);
      assertThat(theirs.lines()).isEmpty();
      ours.close();
      eventually("etcdctl's turn").until(() -> !theirs.lines().isEmpty());
      assertThat(theirs.lines().get(0)).isEqualTo(keys().get(0));
      assertThat(again).isNotDone();
      theirs.interrupt();
      get(again).close();
    }
  }

  @Test
  void takesTurnsWithEtcdctlElect() {
    Etcdctl etcdctl = new Etcdctl(target.clientPorts());
    Election election = client.election(name);
    Hold ours = get(election.campaign("ours"));
    try (Etcdctl.Running listener = etcdctl.start(List.of("elect", "--listen", name));
        Etcdctl.Running theirs = etcdctl.start(List.of("elect", name, "theirs"))) {
      eventually("our value").until(() -> listener.lines().contains("ours"));
      awaitKeys(2);
      CompletableFuture<Hold> again = election.campaign("again");
      assertThat(theirs.lines()).isEmpty();
      ours.close();
      eventually("etcdctl's turn").until(() -> theirs.lines().contains("theirs"));
      assertThat(get(election.leader()).orElseThrow().value()).hasToString("theirs");
      assertThat(again).isNotDone();
      theirs.interrupt();
      eventually("our second value").until(() -> listener.lines().contains("again"));
      get(again).close();
    }
  }

  /** Makes requests, each after the key of the one before exists. */
  private List<CompletableFuture<Hold>> queue(DistributedLock lock, int count) {
    List<CompletableFuture<Hold>> requests = new ArrayList<>();
    int before = keys().size();
    while (requests.size() < count) {
      requests.add(lock.acquire());
      awaitKeys(before + requests.size());
    }
    return requests;
  }

  private void awaitKeys(int count) {
    eventually(count + " keys").untilAsserted(() -> assertThat(keys()).hasSize(count));
  }

  /** The queue, oldest first. */
  private List<String> keys() {
    Get queue = Get.prefix(name + "/").ascending(Get.Sort.CREATE_REVISION);
    return get(client.execute(queue)).keyValues().stream().map(it -> it.key().toString()).toList();
  }

  private static <R extends Message> CompletableFuture<R> inThread(
      Supplier<RawClient.Reply<R>> call) {
    return CompletableFuture.supplyAsync(
        () -> call.get().value(), task -> new Thread(task).start());
  }

  private static ByteString utf8(String text) {
    return ByteString.copyFromUtf8(text);
  }
}
