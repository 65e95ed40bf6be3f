package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.mooring.api.etcdserverpb.LeaseGrantRequest;
import io.mooring.api.etcdserverpb.LeaseGrantResponse;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeResponse;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.ResponseHeader;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Seed;
import io.mooring.api.v3electionpb.CampaignRequest;
import io.mooring.api.v3electionpb.CampaignResponse;
import io.mooring.api.v3electionpb.LeaderKey;
import io.mooring.api.v3electionpb.LeaderRequest;
import io.mooring.api.v3electionpb.LeaderResponse;
import io.mooring.api.v3electionpb.ProclaimRequest;
import io.mooring.api.v3electionpb.ProclaimResponse;
import io.mooring.api.v3electionpb.ResignRequest;
import io.mooring.api.v3electionpb.ResignResponse;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.api.v3lockpb.UnlockRequest;
import io.mooring.api.v3lockpb.UnlockResponse;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the same random calls of several sessions to the Lock and Election services of real etcd
 * and of Mooring, and compares the answers, the order of the queues, and which calls wait. {@code
 * -Dlocks.calls=…} sets the number of calls, and {@code -Dlocks.seed=…} repeats a run.
 *
 * <p>Accepted differences:
 *
 * <ul>
 *   <li>A waiting call whose key disappears fails at once. In etcd it waits until it would have
 *       been its turn. A campaign is then even reported as won, and in 3.4 also a lock.
 *   <li>A call that finds its key in the queue writes it again, which takes one revision.
 * </ul>
 */
@Tag("gate")
class LockDifferentialIT {

  private static final int CALLS = Integer.getInteger("locks.calls", 250);
  private static final int SESSIONS = 5;
  private static final String[] NAMES = {"lock", "lock/a", "vote", ""};
  private static final Duration LIMIT = Duration.ofSeconds(20);
  private static final String LOCK = "v3lockpb.Lock/";
  private static final String ELECTION = "v3electionpb.Election/";

  @TempDir Path temp;

  private final long seed = Seed.of("locks.seed");
  private final Random random = new Random(seed);
  private final Deque<String> recent = new ArrayDeque<>();
  private final List<Waiting> waiting = new ArrayList<>();

  /** The last leaders of each election, as each server has named them. */
  private final Map<String, List<LeaderKey>> leaders = new HashMap<>();

  private RawClient etcd;
  private RawClient mooring;

  /** How many revisions Mooring is ahead. */
  private long ahead;

  /** The same call to both servers. */
  private final class Waiting {
    private final String name;
    private final String key;
    private final Future<? extends Message> theirs;
    private final Future<? extends Message> ours;
    private final long aheadAtStart = ahead;
    private boolean settled;

    /** Whether the key has disappeared. */
    private boolean lost;

    Waiting(String path, String name, long lease, Message request, Message reply) {
      this.name = name;
      this.key = name + "/" + Long.toString(lease, 16);
      this.theirs = start(etcd, path, request, reply);
      this.ours = start(mooring, path, request, reply);
    }

    private Future<? extends Message> start(
        RawClient to, String path, Message request, Message reply) {
      return ClientCalls.futureUnaryCall(to.open(path, request, reply), request);
    }
  }

  @Test
  void answersLikeEtcd() {
    try (ServerProcess etcdServer = ServerProcess.etcd(temp.resolve("etcd"));
        TestNode node = TestNode.start(temp.resolve("mooring"), "memory");
        RawClient theirs = new RawClient(etcdServer.clientPort());
        RawClient ours = new RawClient(node.clientPort())) {
      etcd = theirs;
      mooring = ours;
      for (int session = 0; session < SESSIONS; session++) {
        grant(session);
      }
      for (int i = 0; i < CALLS; i++) {
        act(random.nextInt(SESSIONS), NAMES[random.nextInt(NAMES.length)]);
        settle();
      }
    }
  }

  /** Lease ids are positive, negative and large. */
  private static long lease(int session) {
    return new long[] {1, -255, Long.MAX_VALUE, Long.MIN_VALUE, 0xabcdef}[session];
  }

  private void grant(int session) {
    both(
        "etcdserverpb.Lease/LeaseGrant",
        LeaseGrantRequest.newBuilder().setID(lease(session)).setTTL(600).build(),
        LeaseGrantResponse.getDefaultInstance());
  }

  private void act(int session, String name) {
    ByteString bytes = ByteString.copyFromUtf8(name);
    ByteString value = ByteString.copyFromUtf8("v" + random.nextInt(3));
    long lease = random.nextInt(20) == 0 ? 4711 : lease(session);
    String key = name + "/" + Long.toString(lease, 16);
    boolean alreadyWaits = waiting.stream().anyMatch(one -> one.key.equals(key));
    switch (random.nextInt(12)) {
      case 0, 1, 2 -> {
        if (!alreadyWaits) {
          note("lock " + key);
          LockRequest lock = LockRequest.newBuilder().setName(bytes).setLease(lease).build();
          LockResponse reply = LockResponse.getDefaultInstance();
          waiting.add(new Waiting(LOCK + "Lock", name, lease, lock, reply));
        }
      }
      case 3, 4 -> {
        if (!alreadyWaits) {
          note("campaign " + key + " " + value.toStringUtf8());
          CampaignRequest campaign =
              CampaignRequest.newBuilder().setName(bytes).setLease(lease).setValue(value).build();
          CampaignResponse reply = CampaignResponse.getDefaultInstance();
          waiting.add(new Waiting(ELECTION + "Campaign", name, lease, campaign, reply));
        }
      }
      case 5, 6, 7 -> {
        String unlocked = random.nextInt(15) == 0 ? "" : random.nextInt(3) == 0 ? key : first(name);
        both(
            LOCK + "Unlock",
            UnlockRequest.newBuilder().setKey(ByteString.copyFromUtf8(unlocked)).build(),
            UnlockResponse.getDefaultInstance());
      }
      case 8 ->
          both(
              ELECTION + "Leader",
              LeaderRequest.newBuilder().setName(bytes).build(),
              LeaderResponse.getDefaultInstance());
      case 9 -> {
        List<LeaderKey> known = leaders.get(name);
        note("proclaim " + name + " " + value.toStringUtf8());
        ProclaimRequest.Builder request = ProclaimRequest.newBuilder().setValue(value);
        compare(
            etcd.call(
                ELECTION + "Proclaim",
                known == null ? request.build() : request.setLeader(known.get(0)).build(),
                ProclaimResponse.getDefaultInstance()),
            mooring.call(
                ELECTION + "Proclaim",
                known == null ? request.build() : request.setLeader(known.get(1)).build(),
                ProclaimResponse.getDefaultInstance()));
      }
      case 10 -> {
        List<LeaderKey> known = leaders.get(name);
        note("resign " + name);
        ResignRequest.Builder request = ResignRequest.newBuilder();
        compare(
            etcd.call(
                ELECTION + "Resign",
                known == null ? request.build() : request.setLeader(known.get(0)).build(),
                ResignResponse.getDefaultInstance()),
            mooring.call(
                ELECTION + "Resign",
                known == null ? request.build() : request.setLeader(known.get(1)).build(),
                ResignResponse.getDefaultInstance()));
      }
      default -> {
        if (random.nextBoolean() && !waiting.isEmpty()) {
          Waiting one = waiting.remove(random.nextInt(waiting.size()));
          note("cancel " + one.key);
          one.theirs.cancel(true);
          one.ours.cancel(true);
          await("removal of " + one.key, () -> !queues(one.name).contains(one.key));
        } else {
          both(
              "etcdserverpb.Lease/LeaseRevoke",
              LeaseRevokeRequest.newBuilder().setID(lease(session)).build(),
              LeaseRevokeResponse.getDefaultInstance());
          grant(session);
        }
      }
    }
  }

  /**
   * Returns the keys below a name in both servers, the oldest first; the same key twice if both
   * have it.
   */
  private List<String> queues(String name) {
    List<String> keys = new ArrayList<>(queue(etcd, name));
    keys.addAll(queue(mooring, name));
    return keys;
  }

  private static List<String> queue(RawClient from, String name) {
    return range(from, name).getKvsList().stream().map(kv -> kv.getKey().toStringUtf8()).toList();
  }

  private static RangeResponse range(RawClient from, String name) {
    RangeRequest request =
        RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(name + "/"))
            .setRangeEnd(ByteString.copyFromUtf8(name + "0"))
            .setSortTarget(RangeRequest.SortTarget.CREATE)
            .setSortOrder(RangeRequest.SortOrder.ASCEND)
            .build();
    return from.call("etcdserverpb.KV/Range", request, RangeResponse.getDefaultInstance()).value();
  }

  private String first(String name) {
    List<String> keys = queue(etcd, name);
    return keys.isEmpty() ? name + "/none" : keys.get(0);
  }

  /**
   * Waits until both servers have reached the same state, and compares the calls that have ended.
   */
  private void settle() {
    for (Waiting one : waiting) {
      if (!one.settled) {
        await(
            "the key or the answer of " + one.key,
            () ->
                (one.theirs.isDone() || queue(etcd, one.name).contains(one.key))
                    && (one.ours.isDone() || queue(mooring, one.name).contains(one.key)));
        one.settled = true;
      }
    }
    for (Waiting one : List.copyOf(waiting)) {
      List<String> theirs = queue(etcd, one.name);
      List<String> ours = queue(mooring, one.name);
      assertThat(ours).as(() -> one.name + history()).isEqualTo(theirs);
      int place = ours.indexOf(one.key);
      one.lost |= place < 0;
      if (place > 0) {
        assertThat(one.ours.isDone()).as(() -> one.key + " waits" + history()).isFalse();
        assertThat(one.theirs.isDone()).isFalse();
      } else if (place < 0 && !one.theirs.isDone()) {
        await("the failure of " + one.key, one.ours::isDone);
        if (theirs.isEmpty()) { // otherwise etcd answers later
          await("etcd's answer to " + one.key, one.theirs::isDone);
          ended(one);
        }
      } else {
        await("both answers to " + one.key, () -> one.theirs.isDone() && one.ours.isDone());
        ended(one);
      }
    }
    long theirs = range(etcd, "none").getHeader().getRevision();
    ahead = range(mooring, "none").getHeader().getRevision() - theirs;
  }

  private void ended(Waiting one) {
    waiting.remove(one);
    note("answered " + one.key);
    RawClient.Reply<Message> theirs = reply(one.theirs);
    RawClient.Reply<Message> ours = reply(one.ours);
    if (one.lost && theirs.ok()) {
      assertThat(ours.status().getDescription())
          .isIn("election: not leader", "mutex: session is expired");
      return;
    }
    compare(theirs, ours, one.aheadAtStart);
    if (theirs.ok() && theirs.value() instanceof CampaignResponse elected) {
      leaders.put(
          one.name, List.of(elected.getLeader(), ((CampaignResponse) ours.value()).getLeader()));
    }
  }

  private static RawClient.Reply<Message> reply(Future<? extends Message> done) {
    try {
      return new RawClient.Reply<>(Status.OK, done.get());
    } catch (ExecutionException e) {
      return new RawClient.Reply<>(Status.fromThrowable(e.getCause()), null);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void both(String path, Message request, Message reply) {
    note(path + " " + TextFormat.printer().emittingSingleLine(true).printToString(request));
    compare(etcd.call(path, request, reply), mooring.call(path, request, reply));
  }

  private void compare(
      RawClient.Reply<? extends Message> theirs, RawClient.Reply<? extends Message> ours) {
    compare(theirs, ours, ahead);
  }

  private void compare(
      RawClient.Reply<? extends Message> theirs,
      RawClient.Reply<? extends Message> ours,
      long aheadAtStart) {
    assertThat(ours.status().getCode() + " " + ours.status().getDescription())
        .as(this::history)
        .isEqualTo(theirs.status().getCode() + " " + theirs.status().getDescription());
    if (theirs.ok()) {
      long now = range(mooring, "none").getHeader().getRevision();
      long nowAhead = now - range(etcd, "none").getHeader().getRevision();
      assertThat(revision(ours.value()) - revision(theirs.value()))
          .as(() -> "revision of the reply" + history())
          .isIn(aheadAtStart, ahead, nowAhead);
      assertThat(text(ours.value())).as(this::history).isEqualTo(text(theirs.value()));
    }
  }

  private static long revision(Message reply) {
    return ((ResponseHeader) reply.getField(reply.getDescriptorForType().findFieldByName("header")))
        .getRevision();
  }

  /** Shows a reply without ids, terms and revisions. */
  private static String text(Message reply) {
    Message.Builder builder = RawClient.comparable(reply).toBuilder();
    builder.clearField(reply.getDescriptorForType().findFieldByName("header"));
    if (builder instanceof LeaderResponse.Builder leader) {
      KeyValue.Builder kv = leader.getKvBuilder();
      kv.clearCreateRevision().clearModRevision().clearVersion();
    } else if (builder instanceof CampaignResponse.Builder elected) {
      elected.getLeaderBuilder().clearRev();
    }
    return TextFormat.printer().printToString(builder);
  }

  private void await(String what, Callable<Boolean> condition) {
    Awaitility.await(what + history())
        .atMost(LIMIT)
        .pollInterval(Duration.ofMillis(2))
        .until(condition);
  }

  private void note(String line) {
    recent.add(line);
    if (recent.size() > 30) {
      recent.remove();
    }
  }

  private String history() {
    return "\n-Dlocks.seed=" + seed + ", last calls:\n" + String.join("\n", recent) + "\n";
  }
}
