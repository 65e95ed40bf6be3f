package io.mooring.service;

import static io.mooring.net.http.MemberFixture.await;
import static io.mooring.service.LockClient.get;
import static io.mooring.service.LockClient.refusal;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.CompactionRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.internalpb.Command;
import io.mooring.api.mvccpb.KeyValue;
import io.mooring.api.testing.Covers;
import io.mooring.api.v3electionpb.CampaignResponse;
import io.mooring.api.v3electionpb.LeaderKey;
import io.mooring.api.v3electionpb.LeaderRequest;
import io.mooring.api.v3electionpb.LeaderResponse;
import io.mooring.api.v3electionpb.ProclaimRequest;
import io.mooring.api.v3electionpb.ProclaimResponse;
import io.mooring.api.v3electionpb.ResignRequest;
import io.mooring.api.v3electionpb.ResignResponse;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import io.mooring.watch.WatchHub;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Election service, called by grpc-java. */
class ElectionServiceTest {

  private static final String NOT_LEADER = "UNKNOWN election: not leader";

  @TempDir private Path directory;
  private MemberFixture member;
  private LockClient client;

  @BeforeEach
  void start() throws Exception {
    member = new MemberFixture(directory);
    client = new LockClient(member.wire.port());
  }

  @AfterEach
  void stop() throws Exception {
    client.close();
    member.close();
  }

  private int watchers() {
    return member.hubs.stream().mapToInt(WatchHub::watcherCount).sum();
  }

  private <R extends MessageLite> Future<R> call(String rpc, MessageLite request, R reply) {
    return client.call("/v3electionpb.Election/" + rpc, request, reply, CallOptions.DEFAULT);
  }

  private Future<ProclaimResponse> proclaim(LeaderKey leader, String value) {
    return call(
        "Proclaim",
        ProclaimRequest.newBuilder()
            .setLeader(leader)
            .setValue(ByteString.copyFromUtf8(value))
            .build(),
        ProclaimResponse.getDefaultInstance());
  }

  private Future<ResignResponse> resign(LeaderKey leader) {
    return call(
        "Resign",
        ResignRequest.newBuilder().setLeader(leader).build(),
        ResignResponse.getDefaultInstance());
  }

  private static LeaderRequest named(String name) {
    return LeaderRequest.newBuilder().setName(ByteString.copyFromUtf8(name)).build();
  }

  private Future<LeaderResponse> leader(String name) {
    return call("Leader", named(name), LeaderResponse.getDefaultInstance());
  }

  private String leadersValue() {
    return get(leader("e")).getKv().getValue().toStringUtf8();
  }

  @Test
  void aLeaderIsElectedProclaimsAndResigns() {
    assertThat(refusal(leader("e"))).isEqualTo("UNKNOWN election: no leader");
    long lease = client.grant();
    CampaignResponse elected = get(client.campaign("e", lease, "one"));
    KeyValue key = client.queue("e").get(0);
    assertThat(elected.getLeader())
        .isEqualTo(
            LeaderKey.newBuilder()
                .setName(ByteString.copyFromUtf8("e"))
                .setKey(ByteString.copyFromUtf8("e/" + Long.toHexString(lease)))
                .setRev(key.getCreateRevision())
                .setLease(lease)
                .build());
    assertThat(elected.getHeader().getRevision()).isEqualTo(key.getCreateRevision());
    assertThat(get(leader("e")).getKv()).isEqualTo(key);

    Future<CampaignResponse> next = client.campaign("e", client.grant(), "next");
    client.awaitQueue("e", 2);
    long entered = member.consensus.view().revision();
    long proclaimed = get(proclaim(elected.getLeader(), "two")).getHeader().getRevision();
    assertThat(proclaimed).isEqualTo(entered + 1);
    assertThat(leadersValue()).isEqualTo("two");
    assertThat(next.isDone()).isFalse();

    assertThat(get(resign(elected.getLeader())).getHeader().getRevision())
        .isEqualTo(proclaimed + 1);
    assertThat(get(next).getHeader().getRevision()).isEqualTo(entered);
    assertThat(leadersValue()).isEqualTo("next");
    assertThat(refusal(proclaim(elected.getLeader(), "late"))).isEqualTo(NOT_LEADER);
    assertThat(get(resign(elected.getLeader())).getHeader().getRevision())
        .isEqualTo(proclaimed + 1);
    assertThat(leadersValue()).isEqualTo("next");
  }

  @Test
  void aSecondCampaignWithTheSameLeaseChangesTheValue() {
    long lease = client.grant();
    CampaignResponse first = get(client.campaign("e", lease, "one"));
    CampaignResponse second = get(client.campaign("e", lease, "two"));
    assertThat(second).isEqualTo(first);
    assertThat(leadersValue()).isEqualTo("two");
    assertThat(client.queue("e")).singleElement().extracting(KeyValue::getLease).isEqualTo(lease);
  }

  @Test
  void aValueMayBeAsLargeAsThatOfAPut() {
    long lease = client.grant();
    for (String value : new String[] {"a".repeat(1_500_000), "b".repeat(1_500_000)}) {
      get(client.campaign("e", lease, value));
      assertThat(leadersValue()).isEqualTo(value);
    }
    assertThat(refusal(client.campaign("e", lease, "c".repeat(1_600_000))))
        .isEqualTo("UNKNOWN etcdserver: request is too large");
  }

  @Test
  @Covers("P26")
  void aCandidateWhoseLeaseEndsIsNotElected() {
    CampaignResponse elected = get(client.campaign("e", client.grant(), "one"));
    long lease = client.grant();
    Future<?> waiting = client.campaign("e", lease, "two");
    await(() -> watchers() == 2);
    client.revoke(lease);
    assertThat(refusal(waiting)).isEqualTo(NOT_LEADER);
    Future<?> canceled = client.campaign("e", client.grant(), "three");
    client.awaitQueue("e", 2);
    canceled.cancel(true);
    client.awaitQueue("e", 1);
    get(resign(elected.getLeader()));
    assertThat(client.queue("e")).isEmpty();
  }

  @Test
  void requestsWithoutALeaderAreRefused() {
    String missing = "UNKNOWN \"leader\" field must be provided";
    assertThat(
            refusal(
                call(
                    "Proclaim",
                    ProclaimRequest.getDefaultInstance(),
                    ProclaimResponse.getDefaultInstance())))
        .isEqualTo(missing);
    assertThat(
            refusal(
                call(
                    "Resign",
                    ResignRequest.getDefaultInstance(),
                    ResignResponse.getDefaultInstance())))
        .isEqualTo(missing);
    assertThat(refusal(proclaim(LeaderKey.getDefaultInstance(), "x")))
        .isEqualTo("UNKNOWN etcdserver: key is not provided");
  }

  /** An observing client that reads a message only when the test requests it. */
  private final class Observer extends ClientCall.Listener<LeaderResponse> {

    private final List<LeaderResponse> seen = new CopyOnWriteArrayList<>();
    private final ClientCall<LeaderRequest, LeaderResponse> call;
    private volatile @Nullable Status ended;

    Observer(String name) {
      call =
          member
              .wire
              .channel()
              .newCall(
                  WireFixture.method(
                      MethodType.SERVER_STREAMING,
                      "/v3electionpb.Election/Observe",
                      named(name),
                      LeaderResponse.getDefaultInstance()),
                  CallOptions.DEFAULT);
      call.start(this, new Metadata());
      call.sendMessage(named(name));
      call.halfClose();
    }

    @Override
    public void onMessage(LeaderResponse message) {
      seen.add(message);
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      ended = status;
    }

    /** Reads the next message and returns its value. */
    String next() {
      int count = seen.size();
      call.request(1);
      await(() -> seen.size() > count);
      return seen.get(count).getKv().getValue().toStringUtf8();
    }

    long lastRevision() {
      return seen.get(seen.size() - 1).getHeader().getRevision();
    }
  }

  @Test
  void anObserverSeesEachLeaderAndEachValue() {
    Observer early = new Observer("e");
    await(() -> watchers() == 1);
    CampaignResponse first = get(client.campaign("e", client.grant(), "one"));
    assertThat(early.next()).isEqualTo("one");
    assertThat(early.lastRevision()).isEqualTo(first.getLeader().getRev());
    Observer late = new Observer("e");
    assertThat(late.next()).isEqualTo("one");

    Future<CampaignResponse> second = client.campaign("e", client.grant(), "three");
    client.awaitQueue("e", 2);
    long proclaimed = get(proclaim(first.getLeader(), "two")).getHeader().getRevision();
    for (Observer observer : List.of(early, late)) {
      assertThat(observer.next()).isEqualTo("two");
      assertThat(observer.lastRevision()).isEqualTo(proclaimed);
    }
    get(resign(first.getLeader()));
    for (Observer observer : List.of(early, late)) {
      assertThat(observer.next()).isEqualTo("three");
    }
    get(resign(get(second).getLeader()));
    get(client.campaign("e", client.grant(), "four"));
    for (Observer observer : List.of(early, late)) {
      assertThat(observer.next()).isEqualTo("four");
      assertThat(observer.ended).isNull();
      observer.call.cancel("done", null);
    }
    await(() -> watchers() == 0);
  }

  @Test
  void aSlowObserverSkipsValuesAndSeesTheLast() {
    String large = "v".repeat(1 << 20);
    LeaderKey leader = get(client.campaign("e", client.grant(), "first")).getLeader();
    Observer slow = new Observer("e");
    assertThat(slow.next()).isEqualTo("first");
    for (int i = 0; i < 40; i++) {
      get(proclaim(leader, large + i));
    }
    // What does not fit into the flow-control windows waits in the store, which forgets it.
    assertThat(member.budget.usedBytes()).isLessThan(20L << 20);
    long revision = get(proclaim(leader, "last")).getHeader().getRevision();
    member.apply(
        Command.newBuilder().setCompaction(CompactionRequest.newBuilder().setRevision(revision)));
    int read = 1;
    for (String value = ""; !value.equals("last"); read++) {
      value = slow.next();
    }
    assertThat(read).isLessThan(40);
    get(resign(leader));
    get(client.campaign("e", client.grant(), "other"));
    assertThat(slow.next()).isEqualTo("other");
  }

  @Test
  void anObserverOutlivesAChangeOfTheKeySpaceBelowOtherNames() {
    get(client.campaign("e", client.grant(), "one"));
    Observer observer = new Observer("e");
    assertThat(observer.next()).isEqualTo("one");
    get(client.campaign("ee", client.grant(), "other"));
    member.apply(
        Command.newBuilder()
            .setDeleteRange(
                DeleteRangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("e/"))
                    .setRangeEnd(ByteString.copyFromUtf8("e0"))));
    get(client.campaign("e", client.grant(), "two"));
    assertThat(observer.next()).isEqualTo("two");
  }
}
