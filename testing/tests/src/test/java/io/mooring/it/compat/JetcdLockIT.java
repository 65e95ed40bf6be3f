package io.mooring.it.compat;

import static io.mooring.testing.Jetcd.bytes;
import static io.mooring.testing.Jetcd.get;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.election.NoLeaderException;
import io.etcd.jetcd.election.NotLeaderException;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.GetOption;
import io.mooring.api.testing.Covers;
import io.mooring.it.cluster.Program;
import io.mooring.it.cluster.ServerCluster;
import io.mooring.testing.Jetcd;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests jetcd's clients for locks and elections. */
@Tag("gate")
class JetcdLockIT {

  private static final Duration LIMIT = Duration.ofSeconds(30);
  private static final ByteSequence NAME = bytes("name");

  @TempDir Path temp;

  private static long grant(Client client) {
    return get(client.getLeaseClient().grant(60)).getID();
  }

  private static List<String> queue(Client client) {
    GetOption prefix = GetOption.builder().isPrefix(true).build();
    return Jetcd.pairs(get(client.getKVClient().get(bytes("name/"), prefix)).getKvs());
  }

  private static void awaitQueue(Client client, int length) {
    Awaitility.await().atMost(LIMIT).until(() -> queue(client).size() == length);
  }

  @Test
  void locks() {
    try (TestNode mooring = TestNode.start(temp, "memory");
        Client client = Jetcd.client(mooring.clientPort())) {
      Lock locks = client.getLockClient();
      long lease = grant(client);
      LockResponse first = get(locks.lock(NAME, lease));
      assertThat(Jetcd.text(first.getKey())).isEqualTo("name/" + Long.toHexString(lease));
      assertThat(get(locks.lock(NAME, lease)).getKey()).isEqualTo(first.getKey());
      long waitingLease = grant(client);
      CompletableFuture<LockResponse> second = locks.lock(NAME, waitingLease);
      CompletableFuture<LockResponse> third = locks.lock(NAME, grant(client));
      awaitQueue(client, 3);
      assertThat(second).isNotDone();
      get(client.getLeaseClient().revoke(waitingLease));
      assertThatThrownBy(() -> get(second)).hasMessageContaining("mutex: session is expired");
      get(locks.unlock(first.getKey()));
      get(locks.unlock(get(third).getKey()));
      get(locks.unlock(first.getKey()));
      assertThat(queue(client)).isEmpty();
      assertThatThrownBy(() -> get(locks.lock(NAME, 4711)))
          .hasMessageContaining("etcdserver: requested lease not found");
    }
  }

  /** Records what an observer of an election sees. */
  private static final class Leaders implements Election.Listener {
    private final List<String> values = new CopyOnWriteArrayList<>();

    @Override
    public void onNext(LeaderResponse response) {
      values.add(Jetcd.text(response.getKv().getValue()));
    }

    @Override
    public void onError(Throwable cause) {
      values.add(cause.toString());
    }

    @Override
    public void onCompleted() {
      values.add("completed");
    }
  }

  @Test
  void elects() {
    try (TestNode mooring = TestNode.start(temp, "lmdb");
        Client client = Jetcd.client(mooring.clientPort())) {
      Election elections = client.getElectionClient();
      assertThat(catchThrowable(() -> elections.leader(NAME).get()))
          .hasCauseInstanceOf(NoLeaderException.class);
      Leaders leaders = new Leaders();
      elections.observe(NAME, leaders);
      LeaderKey first = get(elections.campaign(NAME, grant(client), bytes("one"))).getLeader();
      Awaitility.await().atMost(LIMIT).until(() -> leaders.values.size() == 1);
      CompletableFuture<CampaignResponse> second =
          elections.campaign(NAME, grant(client), bytes("three"));
      awaitQueue(client, 2);
      get(elections.proclaim(first, bytes("two")));
      assertThat(Jetcd.text(get(elections.leader(NAME)).getKv().getValue())).isEqualTo("two");
      Awaitility.await().atMost(LIMIT).until(() -> leaders.values.size() == 2);
      get(elections.resign(first));
      assertThat(catchThrowable(() -> elections.proclaim(first, bytes("late")).get()))
          .hasCauseInstanceOf(NotLeaderException.class);

      Awaitility.await()
          .atMost(LIMIT)
          .until(() -> leaders.values.equals(List.of("one", "two", "three")));
      get(elections.resign(get(second).getLeader()));
    }
  }

  /** A member that stops removes the keys of waiting calls, and leaves those of holders. */
  @Test
  void aStoppedMemberLeavesNoWaitingKey() {
    ByteSequence held;
    TestNode stopping = TestNode.start(temp, "lmdb");
    try (Client client = Jetcd.client(stopping.clientPort())) {
      held = get(client.getLockClient().lock(NAME, grant(client))).getKey();
      CompletableFuture<LockResponse> waiting = client.getLockClient().lock(NAME, grant(client));
      awaitQueue(client, 2);
      assertThat(waiting).isNotDone();
      stopping.close(); // while the client is still connected
    }
    try (TestNode mooring = TestNode.start(temp, "lmdb");
        Client client = Jetcd.client(mooring.clientPort())) {
      assertThat(queue(client)).containsExactly(Jetcd.text(held) + "=");
    }
  }

  /** Calls on the members that survive keep their places when the leader is killed. */
  @Test
  @Covers("P26")
  @SuppressWarnings("CollectionUndefinedEquality") // identity is meant
  void waitingCallsOutliveTheLeader() {
    try (ServerCluster cluster = ServerCluster.start(temp, Program.mooring("lmdb"), 3)) {
      int leader = cluster.awaitLeader();
      List<Client> clients = new ArrayList<>();
      List<CompletableFuture<LockResponse>> waiting = new ArrayList<>();
      try {
        for (int member = 0; member < 3; member++) {
          if (member != leader) {
            clients.add(Jetcd.client(cluster.clientPorts().get(member)));
          }
        }
        Client first = clients.get(0);
        ByteSequence held = get(first.getLockClient().lock(NAME, grant(first))).getKey();
        for (int i = 0; i < 10; i++) {
          Client client = clients.get(i % 2);
          waiting.add(client.getLockClient().lock(NAME, grant(client)));
          awaitQueue(client, i + 2);
        }
        cluster.kill9(leader);
        cluster.awaitLeader();
        CompletableFuture<?> unlocked = first.getLockClient().unlock(held);
        for (CompletableFuture<LockResponse> next : waiting) {
          get(unlocked);
          held = get(next).getKey();
          assertThat(queue(first).size()).isEqualTo(waiting.size() - waiting.indexOf(next));
          unlocked = first.getLockClient().unlock(held);
        }
        get(unlocked);
        assertThat(queue(first)).isEmpty();
      } finally {
        clients.forEach(Client::close);
      }
    }
  }
}
