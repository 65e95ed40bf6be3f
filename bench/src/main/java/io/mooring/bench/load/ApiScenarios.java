package io.mooring.bench.load;

import static io.mooring.bench.load.ApiSession.LARGE_BYTES;
import static io.mooring.bench.load.ApiSession.LARGE_KEY;
import static io.mooring.bench.load.ApiSession.LEASE_KEYS;
import static io.mooring.bench.load.ApiSession.TXN_OPERATIONS;
import static io.mooring.bench.load.ApiSession.key;
import static io.mooring.bench.load.ApiSession.path;
import static io.mooring.bench.load.ApiSession.put;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import com.google.protobuf.WireFormat;
import io.mooring.api.etcdserverpb.AlarmRequest;
import io.mooring.api.etcdserverpb.AuthDisableRequest;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthRoleRevokePermissionRequest;
import io.mooring.api.etcdserverpb.AuthStatusRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserChangePasswordRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.AuthUserGetRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.etcdserverpb.AuthUserListRequest;
import io.mooring.api.etcdserverpb.AuthUserRevokeRoleRequest;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.etcdserverpb.AuthenticateResponse;
import io.mooring.api.etcdserverpb.DefragmentRequest;
import io.mooring.api.etcdserverpb.DeleteRangeRequest;
import io.mooring.api.etcdserverpb.DeleteRangeResponse;
import io.mooring.api.etcdserverpb.HashKVRequest;
import io.mooring.api.etcdserverpb.HashRequest;
import io.mooring.api.etcdserverpb.LeaseKeepAliveRequest;
import io.mooring.api.etcdserverpb.LeaseLeasesRequest;
import io.mooring.api.etcdserverpb.LeaseRevokeRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveRequest;
import io.mooring.api.etcdserverpb.LeaseTimeToLiveResponse;
import io.mooring.api.etcdserverpb.MemberListRequest;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.etcdserverpb.RangeStreamResponse;
import io.mooring.api.etcdserverpb.ResponseOp;
import io.mooring.api.etcdserverpb.SnapshotRequest;
import io.mooring.api.etcdserverpb.StatusRequest;
import io.mooring.api.etcdserverpb.TxnRequest;
import io.mooring.api.etcdserverpb.TxnResponse;
import io.mooring.api.etcdserverpb.WatchRequest;
import io.mooring.api.etcdserverpb.WatchResponse;
import io.mooring.api.v3electionpb.CampaignRequest;
import io.mooring.api.v3electionpb.CampaignResponse;
import io.mooring.api.v3electionpb.LeaderKey;
import io.mooring.api.v3electionpb.LeaderRequest;
import io.mooring.api.v3electionpb.LeaderResponse;
import io.mooring.api.v3electionpb.ProclaimRequest;
import io.mooring.api.v3electionpb.ResignRequest;
import io.mooring.api.v3lockpb.LockRequest;
import io.mooring.api.v3lockpb.LockResponse;
import io.mooring.api.v3lockpb.UnlockRequest;
import io.mooring.loadclient.TimedClient.Stream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/**
 * The operations that {@code mooring bench operations} times. Each scenario can be repeated any
 * number of times, and adds only history to the store.
 */
public final class ApiScenarios {

  private static final int LIST_KEYS = 500;
  private static final int BULK_KEYS = 1_000;
  private static final ByteString NAME = ByteString.copyFromUtf8("name");
  private static final String ROOT = "root";

  /** Makes the calls of a scenario once, and throws if a response is incorrect. */
  @FunctionalInterface
  public interface Script {
    void run(ApiSession session) throws IOException;
  }

  /**
   * One operation, or a cycle of operations that are timed separately.
   *
   * @param writes whether the scenario changes the store. If so, all history is compacted before it
   *     runs, including the old revision
   * @param reportsP99 whether the scenario's p99 latency is also reported
   */
  public record Scenario(String name, boolean writes, boolean reportsP99, Script script) {
    /** Returns the scenario's running time relative to the others. A p99 needs more samples. */
    public int weight() {
      return reportsP99 ? 4 : 1;
    }
  }

  private ApiScenarios() {}

  /** Returns all scenarios, in the order of the report. */
  public static List<Scenario> all() {
    List<Scenario> all = new ArrayList<>();
    addRanges(all, "", false);
    addRanges(all, " (old)", true);
    all.addAll(
        List.of(
            readScenario(
                "Serializable get", s -> range(s, randomRange(s, 1).setSerializable(true), 1)),
            readScenario("Get 1 MiB", ApiScenarios::getLarge),
            readScenario("Get all keys", s -> range(s, allKeysRange(s), keyCount(s))),
            readScenario("Stream all keys", ApiScenarios::streamRange),
            readScenario("Newest 10 of all keys", s -> range(s, newestKeysRange(s), 10)),
            readScenario("Filter all keys by revision", ApiScenarios::filter),
            readScenario("Transaction of 100 gets", ApiScenarios::getInTransaction),
            readScenario("Replay history", s -> replay(s, false)),
            readScenario("Replay history with prev_kv", s -> replay(s, true)),
            readScenario("LeaseTimeToLive with 1,000 keys", ApiScenarios::leaseKeys),
            readScenario("Member", ApiScenarios::status),
            readScenario("Hash", s -> s.time("", "Maintenance/Hash", HashRequest.newBuilder())),
            readScenario("HashKV", s -> hashKv(s, 0)),
            readScenario("HashKV (old)", s -> hashKv(s, s.store.oldRevision())),
            readScenario(
                "Backup", s -> s.time("", "Maintenance/Snapshot", SnapshotRequest.newBuilder())),
            readScenario("/metrics", s -> s.timePage("/metrics")),
            new Scenario(
                "Put", true, true, s -> s.time("", "KV/Put", s.updateRequest(s.randomStart(1)))),
            writeScenario("Put 1 MiB", s -> s.time("", "KV/Put", put(LARGE_KEY, s.largeValue))),
            writeScenario("Single key", ApiScenarios::singleKey),
            writeScenario("Bulk", ApiScenarios::bulk),
            writeScenario("Watch", ApiScenarios::watch),
            writeScenario("Lease", ApiScenarios::lease),
            writeScenario("Lock", ApiScenarios::lock),
            writeScenario("Election", ApiScenarios::election),
            writeScenario("Role", ApiScenarios::role),
            writeScenario("User", ApiScenarios::user),
            writeScenario("Authentication", ApiScenarios::authentication),
            writeScenario("Compact 1,000 versions", ApiScenarios::compact),
            writeScenario(
                "Defragment",
                s -> s.time("", "Maintenance/Defragment", DefragmentRequest.newBuilder()))));
    return all;
  }

  private static Scenario readScenario(String name, Script script) {
    return new Scenario(name, false, false, script);
  }

  private static Scenario writeScenario(String name, Script script) {
    return new Scenario(name, true, false, script);
  }

  private static void addRanges(List<Scenario> all, String suffix, boolean atOldRevision) {
    record Query(String name, Function<ApiSession, RangeRequest.Builder> request, int results) {}
    for (Query query :
        List.of(
            new Query("Get", s -> randomRange(s, 1), 1),
            new Query("List 10", s -> randomRange(s, 10), 10),
            new Query("List 500", s -> randomRange(s, LIST_KEYS), LIST_KEYS),
            new Query("Page of 500 from all keys", s -> allKeysRange(s).setLimit(500), LIST_KEYS),
            new Query("Count all keys", s -> allKeysRange(s).setCountOnly(true), 0),
            new Query("All keys without values", s -> allKeysRange(s).setKeysOnly(true), -1))) {
      Script script =
          s -> {
            long revision = atOldRevision ? s.store.oldRevision() : 0;
            RangeRequest.Builder request = query.request().apply(s).setRevision(revision);
            range(
                s,
                request,
                query.results() < 0 ? keyCount(s) : Math.min(query.results(), keyCount(s)));
          };
      all.add(readScenario(query.name() + suffix, script));
    }
  }

  private static int keyCount(ApiSession s) {
    return s.store.data().count();
  }

  private static RangeRequest.Builder allKeysRange(ApiSession s) {
    return RangeRequest.newBuilder().setKey(key(0)).setRangeEnd(key(keyCount(s)));
  }

  private static RangeRequest.Builder randomRange(ApiSession s, int maxKeys) {
    int length = Math.min(maxKeys, keyCount(s));
    int first = s.randomStart(length);
    RangeRequest.Builder request = RangeRequest.newBuilder().setKey(key(first));
    return length == 1 ? request : request.setRangeEnd(key(first + length));
  }

  private static RangeRequest.Builder newestKeysRange(ApiSession s) {
    return allKeysRange(s)
        .setSortTarget(RangeRequest.SortTarget.MOD)
        .setSortOrder(RangeRequest.SortOrder.DESCEND)
        .setLimit(10);
  }

  private static void range(ApiSession s, RangeRequest.Builder request, int results)
      throws IOException {
    ByteString response = s.time("", "KV/Range", request);
    expect("keys", results, countFields(response, RangeResponse.KVS_FIELD_NUMBER));
    if (request.getCountOnly()) {
      expect("counted keys", keyCount(s), RangeResponse.parseFrom(response).getCount());
    }
  }

  private static void getLarge(ApiSession s) throws IOException {
    ByteString response = s.time("", "KV/Range", RangeRequest.newBuilder().setKey(LARGE_KEY));
    expect("whole values", 1, response.size() / LARGE_BYTES);
  }

  private static void streamRange(ApiSession s) throws IOException {
    long received = 0;
    try (Stream stream = s.client.stream(path("KV/RangeStream"))) {
      stream.send(allKeysRange(s).build(), true);
      for (ByteString chunk = stream.poll(); chunk != null; chunk = stream.poll()) {
        received += RangeStreamResponse.parseFrom(chunk).getRangeResponse().getKvsCount();
      }
    }
    s.record("");
    expect("keys", keyCount(s), received);
  }

  /** Filters for the keys written by the first transaction after the old revision. */
  private static void filter(ApiSession s) throws IOException {
    long revision = s.store.oldRevision() + 1;
    RangeRequest.Builder request =
        allKeysRange(s).setMinModRevision(revision).setMaxModRevision(revision);
    range(s, request, Math.min(TXN_OPERATIONS, s.store.overwrittenCount()));
  }

  private static void getInTransaction(ApiSession s) throws IOException {
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < TXN_OPERATIONS; i++) {
      txn.addSuccessBuilder().setRequestRange(randomRange(s, 1));
    }
    List<ResponseOp> results = TxnResponse.parseFrom(s.time("", "KV/Txn", txn)).getResponsesList();
    long found = results.stream().mapToInt(it -> it.getResponseRange().getKvsCount()).sum();
    expect("keys", TXN_OPERATIONS, found);
  }

  private static void replay(ApiSession s, boolean prevKv) throws IOException {
    WatchRequest.Builder request = WatchRequest.newBuilder();
    request
        .getCreateRequestBuilder()
        .setKey(key(0))
        .setRangeEnd(key(keyCount(s)))
        .setStartRevision(s.store.oldRevision() + 1)
        .setPrevKv(prevKv);
    long events = 0;
    try (Stream stream = s.client.stream(path("Watch/Watch"))) {
      stream.send(request.build(), false);
      while (events < s.store.overwrittenCount()) {
        events += countFields(stream.next(), WatchResponse.EVENTS_FIELD_NUMBER);
      }
    }
    s.record("");
    expect("events", s.store.overwrittenCount(), events);
  }

  private static void leaseKeys(ApiSession s) throws IOException {
    Message.Builder request =
        LeaseTimeToLiveRequest.newBuilder().setID(s.store.lease()).setKeys(true);
    ByteString response = s.time("", "Lease/LeaseTimeToLive", request);
    expect("keys", LEASE_KEYS, countFields(response, LeaseTimeToLiveResponse.KEYS_FIELD_NUMBER));
  }

  private static void status(ApiSession s) throws IOException {
    s.time("status", "Maintenance/Status", StatusRequest.newBuilder());
    s.time("members", "Cluster/MemberList", MemberListRequest.newBuilder().setLinearizable(true));
    s.time("alarms", "Maintenance/Alarm", AlarmRequest.newBuilder());
    s.time("authentication", "Auth/AuthStatus", AuthStatusRequest.newBuilder());
  }

  private static void hashKv(ApiSession s, long revision) throws IOException {
    s.time("", "Maintenance/HashKV", HashKVRequest.newBuilder().setRevision(revision));
  }

  private static void singleKey(ApiSession s) throws IOException {
    PutRequest.Builder put = s.updateRequest(0).setKey(key("single/", 0));
    TxnRequest.Builder create = TxnRequest.newBuilder();
    create.addCompareBuilder().setKey(put.getKey()).setVersion(0);
    create.addSuccessBuilder().setRequestPut(put);
    ByteString created = s.time("compare and put", "KV/Txn", create);
    expect("created keys", 1, TxnResponse.parseFrom(created).getResponsesCount());
    s.time("put with prev_kv", "KV/Put", put.setPrevKv(true));
    delete(s, "delete", DeleteRangeRequest.newBuilder().setKey(put.getKey()), 1);
  }

  private static void bulk(ApiSession s) throws IOException {
    DeleteRangeRequest.Builder range =
        DeleteRangeRequest.newBuilder()
            .setKey(key("bulk/", 0))
            .setRangeEnd(key("bulk/", BULK_KEYS));
    putBulk(s, 0);
    s.record("transaction of 100 puts");
    delete(s, "delete 1,000", range, BULK_KEYS);
    putBulk(s, 0);
    delete(s, "delete 1,000 with prev_kv", range.setPrevKv(true), BULK_KEYS);
    long lease = ApiSession.grant(s.client);
    putBulk(s, lease);
    s.time("revoke 1,000", "Lease/LeaseRevoke", LeaseRevokeRequest.newBuilder().setID(lease));
  }

  private static void putBulk(ApiSession s, long lease) throws IOException {
    ApiSession.putAll(
        s.client, BULK_KEYS, i -> s.updateRequest(i).setKey(key("bulk/", i)).setLease(lease));
  }

  private static void delete(ApiSession s, String step, Message.Builder request, int keys)
      throws IOException {
    ByteString response = s.time(step, "KV/DeleteRange", request);
    expect("deleted keys", keys, DeleteRangeResponse.parseFrom(response).getDeleted());
  }

  private static void watch(ApiSession s) throws IOException {
    try (Stream stream = s.client.stream(path("Watch/Watch"))) {
      WatchRequest.Builder request = WatchRequest.newBuilder();
      request.getCreateRequestBuilder().setKey(key(0));
      stream.send(request.build(), false);
      long id = WatchResponse.parseFrom(stream.next()).getWatchId();
      s.record("create");
      s.call("KV/Put", s.updateRequest(0));
      expect("events", 1, countFields(stream.next(), WatchResponse.EVENTS_FIELD_NUMBER));
      s.record("put to event");
      request.getCancelRequestBuilder().setWatchId(id);
      stream.send(request.build(), false);
      expect("cancellations", 1, countFields(stream.next(), WatchResponse.CANCELED_FIELD_NUMBER));
      s.record("cancel");
    }
  }

  private static void lease(ApiSession s) throws IOException {
    long id = ApiSession.grant(s.client);
    s.record("grant");
    s.time("keepalive", "Lease/LeaseKeepAlive", LeaseKeepAliveRequest.newBuilder().setID(id));
    s.time("time to live", "Lease/LeaseTimeToLive", LeaseTimeToLiveRequest.newBuilder().setID(id));
    s.time("list", "Lease/LeaseLeases", LeaseLeasesRequest.newBuilder());
    s.time("revoke", "Lease/LeaseRevoke", LeaseRevokeRequest.newBuilder().setID(id));
  }

  private static void lock(ApiSession s) throws IOException {
    Message.Builder lock = LockRequest.newBuilder().setName(NAME).setLease(s.store.lease());
    ByteString key = LockResponse.parseFrom(s.time("lock", "v3lockpb.Lock/Lock", lock)).getKey();
    s.time("unlock", "v3lockpb.Lock/Unlock", UnlockRequest.newBuilder().setKey(key));
  }

  private static void election(ApiSession s) throws IOException {
    String service = "v3electionpb.Election/";
    Message.Builder campaign = CampaignRequest.newBuilder().setName(NAME).setLease(s.store.lease());
    LeaderKey leader =
        CampaignResponse.parseFrom(s.time("campaign", service + "Campaign", campaign)).getLeader();
    s.time("proclaim", service + "Proclaim", ProclaimRequest.newBuilder().setLeader(leader));
    s.time("leader", service + "Leader", LeaderRequest.newBuilder().setName(NAME));
    try (Stream stream = s.client.stream(path(service + "Observe"))) {
      stream.send(LeaderRequest.newBuilder().setName(NAME).build(), true);
      expect("leaders", 1, countFields(stream.next(), LeaderResponse.KV_FIELD_NUMBER));
      s.record("observe");
    }
    s.time("resign", service + "Resign", ResignRequest.newBuilder().setLeader(leader));
  }

  private static void role(ApiSession s) throws IOException {
    String role = "reader";
    s.time("add", "Auth/RoleAdd", AuthRoleAddRequest.newBuilder().setName(role));
    AuthRoleGrantPermissionRequest.Builder grant = AuthRoleGrantPermissionRequest.newBuilder();
    grant.setName(role).getPermBuilder().setKey(NAME);
    s.time("grant permission", "Auth/RoleGrantPermission", grant);
    s.time("get", "Auth/RoleGet", AuthRoleGetRequest.newBuilder().setRole(role));
    s.time("list", "Auth/RoleList", AuthRoleListRequest.newBuilder());
    Message.Builder revoke =
        AuthRoleRevokePermissionRequest.newBuilder().setRole(role).setKey(NAME);
    s.time("revoke permission", "Auth/RoleRevokePermission", revoke);
    s.time("delete", "Auth/RoleDelete", AuthRoleDeleteRequest.newBuilder().setRole(role));
  }

  private static void user(ApiSession s) throws IOException {
    AuthUserAddRequest.Builder add = AuthUserAddRequest.newBuilder().setName(ROOT);
    add.getOptionsBuilder().setNoPassword(true);
    s.time("add", "Auth/UserAdd", add);
    s.time("grant role", "Auth/UserGrantRole", grantRoot());
    s.time("get", "Auth/UserGet", AuthUserGetRequest.newBuilder().setName(ROOT));
    s.time("list", "Auth/UserList", AuthUserListRequest.newBuilder());
    Message.Builder revoke = AuthUserRevokeRoleRequest.newBuilder().setName(ROOT).setRole(ROOT);
    s.time("revoke role", "Auth/UserRevokeRole", revoke);
    s.time("delete", "Auth/UserDelete", AuthUserDeleteRequest.newBuilder().setName(ROOT));
  }

  private static Message.Builder grantRoot() {
    return AuthUserGrantRoleRequest.newBuilder().setUser(ROOT).setRole(ROOT);
  }

  private static void authentication(ApiSession s) throws IOException {
    String password = "second";
    s.call("Auth/UserAdd", AuthUserAddRequest.newBuilder().setName(ROOT).setPassword("first"));
    s.call("Auth/UserGrantRole", grantRoot());
    Message.Builder change =
        AuthUserChangePasswordRequest.newBuilder().setName(ROOT).setPassword(password);
    s.time("change password", "Auth/UserChangePassword", change);
    s.time("enable", "Auth/AuthEnable", AuthEnableRequest.newBuilder());
    Message.Builder login = AuthenticateRequest.newBuilder().setName(ROOT).setPassword(password);
    ByteString response = s.time("authenticate", "Auth/Authenticate", login);
    s.client.setToken(AuthenticateResponse.parseFrom(response).getToken());
    s.time("disable", "Auth/AuthDisable", AuthDisableRequest.newBuilder());
    s.client.setToken(null);
    s.call("Auth/UserDelete", AuthUserDeleteRequest.newBuilder().setName(ROOT));
  }

  private static void compact(ApiSession s) throws IOException {
    ApiSession.putAll(s.client, BULK_KEYS, i -> s.updateRequest(i).setKey(key("hot/", i)));
    s.compact();
    s.record("");
  }

  /**
   * Counts the occurrences of a field without decoding them, which would take CPU from the server.
   */
  private static int countFields(ByteString message, int field) throws IOException {
    CodedInputStream in = message.newCodedInput();
    int count = 0;
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      count += WireFormat.getTagFieldNumber(tag) == field ? 1 : 0;
      in.skipField(tag);
    }
    return count;
  }

  private static void expect(String what, long expected, long actual) throws IOException {
    if (actual != expected) {
      throw new IOException(
          "incorrect response: expected %s %s, but got %s".formatted(expected, what, actual));
    }
  }
}
