package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.Rpc;
import io.mooring.api.health.HealthOuterClass;
import io.mooring.api.testing.Covers;
import io.mooring.api.v3electionpb.V3Election;
import io.mooring.api.v3lockpb.V3Lock;
import io.mooring.testing.RawClient;
import io.mooring.testing.RawClient.Reply;
import io.mooring.testing.TestNode;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Every RPC, called by each kind of caller: without authentication, without a token, with a bad
 * token, as a user without permissions, as a user with permissions for the keys from {@code k} to
 * {@code l}, and as root. An RPC without a row fails the test.
 */
@Tag("gate")
public class AccessTableTest {

  private static final String EMPTY = "etcdserver: user name is empty";
  private static final String BAD_TOKEN = "etcdserver: invalid auth token";
  private static final String DENIED = "etcdserver: permission denied";
  private static final String SILENCE = "no message";
  private static final Set<String> DENIALS = Set.of(EMPTY, BAD_TOKEN, DENIED);

  /** A new RPC counts as one that changes something, until it is listed here. */
  private static final Pattern CHANGES_NOTHING =
      Pattern.compile(
          "KV/Range(Stream)?|Watch/Watch|Lease/Lease(KeepAlive|TimeToLive|Leases)"
              + "|Cluster/MemberList"
              + "|Maintenance/(Status|Defragment|Hash|HashKV|Downgrade)"
              + "|Auth/(AuthStatus|(User|Role)(Get|List))"
              + "|Election/(Leader|Observe)|Health/.*");

  /** What a request needs, and thereby which callers are allowed. */
  private enum Need {
    /** No credentials; even a bad token is ignored. */
    NOTHING(null, null, null, null),
    /** No credentials, but a token must be valid. */
    VALID_TOKEN(null, BAD_TOKEN, null, null),
    /** Any user. */
    USER(EMPTY, BAD_TOKEN, null, null),
    /** Permissions for the keys of ann. */
    KEYS(EMPTY, BAD_TOKEN, DENIED, null),
    /** The role root. */
    ROOT(EMPTY, BAD_TOKEN, DENIED, DENIED),
    /** As {@link #KEYS}, but the stream ends without a message or an error, as in etcd. */
    KEYS_SILENTLY(SILENCE, SILENCE, SILENCE, null),
    /** As {@link #ROOT}, but the stream ends without a message or an error, as in etcd. */
    ROOT_SILENTLY(SILENCE, SILENCE, SILENCE, SILENCE);

    private final List<@Nullable String> refusals;

    Need(
        @Nullable String nobody,
        @Nullable String badToken,
        @Nullable String bob,
        @Nullable String ann) {
      refusals = new ArrayList<>();
      refusals.add(nobody);
      refusals.add(badToken);
      refusals.add(bob);
      refusals.add(ann);
      refusals.add(null); // root
    }
  }

  private record Row(String rpc, Need need, String request) {}

  private static Row row(String rpc, Need need, String request) {
    return new Row(rpc, need, request);
  }

  private static final List<Row> TABLE =
      List.of(
          row("KV/Range", Need.KEYS, "key: 'k1'"),
          row("KV/Range", Need.KEYS, "key: 'k' range_end: 'l'"),
          row("KV/Range", Need.ROOT, "key: 'k' range_end: 'l1'"),
          row("KV/Range", Need.ROOT, "key: 'k' range_end: '\\000'"),
          row("KV/RangeStream", Need.KEYS, "key: 'k1'"),
          row("KV/RangeStream", Need.ROOT, "key: 'a'"),
          row("KV/Put", Need.KEYS, "key: 'k1' value: 'v' prev_kv: true"),
          row("KV/Put", Need.ROOT, "key: 'a'"),
          row("KV/Put", Need.ROOT, "key: 'k1' lease: 9"), // a key of the lease is not ann's
          row("KV/DeleteRange", Need.KEYS, "key: 'k2' range_end: 'k3' prev_kv: true"),
          row("KV/DeleteRange", Need.ROOT, "key: 'b' range_end: 'k'"),
          row("KV/Txn", Need.VALID_TOKEN, ""),
          row("KV/Txn", Need.KEYS, "compare { key: 'k1' } success { request_range { key: 'k' } }"),
          row("KV/Txn", Need.ROOT, "compare { key: 'a' } success { request_range { key: 'k' } }"),
          row("KV/Txn", Need.ROOT, "failure { request_put { key: 'a' } }"),
          row(
              "KV/Txn",
              Need.ROOT,
              "failure { request_txn { failure { request_delete_range { key: 'a' } } } }"),
          row("KV/Txn", Need.ROOT, "success { request_txn { compare { key: 'a' } } }"),
          row("KV/Txn", Need.ROOT, "success { request_put { key: 'k1' lease: 9 } }"),
          row("KV/Compact", Need.ROOT, "revision: 1"),
          row("Watch/Watch", Need.KEYS, "create_request { key: 'k1' }"),
          row("Watch/Watch", Need.ROOT, "create_request { key: 'k1' range_end: '\\000' }"),
          row("Watch/Watch", Need.ROOT, "create_request { }"),
          row("Lease/LeaseGrant", Need.USER, "TTL: 60 ID: 77"),
          row("Lease/LeaseRevoke", Need.KEYS, "ID: 1"),
          row("Lease/LeaseRevoke", Need.USER, "ID: 1234"),
          row("Lease/LeaseKeepAlive", Need.KEYS, "ID: 2"),
          row("Lease/LeaseKeepAlive", Need.ROOT, "ID: 9"),
          row("Lease/LeaseTimeToLive", Need.USER, "ID: 9"),
          row("Lease/LeaseTimeToLive", Need.KEYS, "ID: 2 keys: true"),
          row("Lease/LeaseTimeToLive", Need.ROOT, "ID: 9 keys: true"),
          row("Lease/LeaseLeases", Need.ROOT, ""), // one of them has a key that is not ann's
          row("Cluster/MemberAdd", Need.ROOT, "peerURLs: 'http://127.0.0.1:1' isLearner: true"),
          row("Cluster/MemberRemove", Need.ROOT, "ID: 1"),
          row("Cluster/MemberUpdate", Need.ROOT, "ID: 1"),
          row("Cluster/MemberPromote", Need.ROOT, "ID: 1"),
          row("Cluster/MemberList", Need.USER, ""),
          row("Cluster/MemberList", Need.USER, "linearizable: true"),
          row("Maintenance/Status", Need.USER, ""),
          row("Maintenance/Alarm", Need.USER, ""),
          row("Maintenance/Alarm", Need.ROOT, "action: DEACTIVATE alarm: CORRUPT"),
          row("Maintenance/Defragment", Need.ROOT, ""),
          row("Maintenance/Hash", Need.ROOT, ""),
          row("Maintenance/HashKV", Need.ROOT, ""),
          row("Maintenance/Snapshot", Need.ROOT, ""),
          row("Maintenance/Downgrade", Need.ROOT, "action: CANCEL"),
          row("Maintenance/MoveLeader", Need.ROOT, "targetID: 1"),
          row("Auth/AuthStatus", Need.VALID_TOKEN, ""),
          row("Auth/Authenticate", Need.NOTHING, "name: 'ann' password: 'wrong'"),
          row("Auth/UserAdd", Need.ROOT, "name: 'ann' password: 'p'"),
          row("Auth/UserGet", Need.KEYS, "name: 'ann'"),
          row("Auth/UserGet", Need.ROOT, "name: 'root'"),
          row("Auth/UserList", Need.ROOT, ""),
          row("Auth/UserDelete", Need.ROOT, "name: 'nobody'"),
          row("Auth/UserChangePassword", Need.ROOT, "name: 'nobody' password: 'p'"),
          row("Auth/UserGrantRole", Need.ROOT, "user: 'bob' role: 'nothing'"),
          row("Auth/UserRevokeRole", Need.ROOT, "name: 'bob' role: 'nothing'"),
          row("Auth/RoleAdd", Need.ROOT, "name: 'anns'"),
          row("Auth/RoleGet", Need.KEYS, "role: 'anns'"),
          row("Auth/RoleGet", Need.ROOT, "role: 'root'"),
          row("Auth/RoleList", Need.ROOT, ""),
          row("Auth/RoleDelete", Need.ROOT, "role: 'nothing'"),
          row("Auth/RoleGrantPermission", Need.ROOT, "name: 'nothing' perm { key: 'a' }"),
          row("Auth/RoleRevokePermission", Need.ROOT, "role: 'nothing' key: 'a'"),
          row("Auth/AuthEnable", Need.ROOT, ""),
          row("Lock/Lock", Need.KEYS, "name: 'k/lock' lease: 3"),
          row("Lock/Lock", Need.ROOT, "name: 'a/lock' lease: 9"),
          row("Lock/Unlock", Need.KEYS, "key: 'k/lock/3'"),
          row("Lock/Unlock", Need.ROOT, "key: 'a/lock/9'"),
          row("Election/Campaign", Need.KEYS, "name: 'k/e' lease: 4 value: 'v'"),
          row("Election/Campaign", Need.ROOT, "name: 'a/e' lease: 9 value: 'v'"),
          row("Election/Proclaim", Need.KEYS, "leader { name: 'k/e' key: 'k/e/4' rev: 1 }"),
          row("Election/Proclaim", Need.ROOT, "leader { name: 'a/e' key: 'a/e/9' rev: 1 }"),
          row("Election/Leader", Need.KEYS, "name: 'k/e'"),
          row("Election/Leader", Need.ROOT, "name: 'a/e'"),
          row("Election/Observe", Need.KEYS_SILENTLY, "name: 'k/e'"),
          row("Election/Observe", Need.ROOT_SILENTLY, "name: 'a/e'"),
          row("Election/Resign", Need.KEYS, "leader { name: 'k/e' key: 'k/e/4' rev: 1 }"),
          row("Election/Resign", Need.ROOT, "leader { name: 'a/e' key: 'a/e/9' rev: 1 }"),
          row("Health/Check", Need.NOTHING, ""),
          row("Health/Watch", Need.NOTHING, ""),
          row("Health/List", Need.NOTHING, ""),
          row("Auth/AuthDisable", Need.ROOT, "")); // the last one, since root may do it

  @TempDir Path directory;

  private static Map<String, MethodDescriptor> rpcs() {
    Map<String, MethodDescriptor> rpcs = new LinkedHashMap<>();
    for (FileDescriptor file :
        List.of(
            Rpc.getDescriptor(),
            V3Lock.getDescriptor(),
            V3Election.getDescriptor(),
            HealthOuterClass.getDescriptor())) {
      for (ServiceDescriptor service : file.getServices()) {
        service.getMethods().forEach(m -> rpcs.put(service.getName() + "/" + m.getName(), m));
      }
    }
    return rpcs;
  }

  /** Sends all rows, as a load for other tests. Authentication stays as it was. */
  public static void callEveryRpc(RawClient root) {
    Map<String, MethodDescriptor> rpcs = rpcs();
    for (int lease : new int[] {1, 2, 3, 4, 9}) {
      call(root, rpcs, row("Lease/LeaseGrant", Need.USER, "TTL: 600 ID: " + lease));
    }
    TABLE.forEach(row -> assertThat(refusal(root, rpcs, row)).as("%s", row).isNull());
    call(root.as(null), rpcs, row("Auth/AuthEnable", Need.ROOT, "")); // needs the user root
  }

  @Test
  @Covers("X1")
  void everyRpcHasARow() {
    Set<String> covered = TABLE.stream().map(Row::rpc).collect(Collectors.toSet());
    assertThat(covered).containsExactlyInAnyOrderElementsOf(rpcs().keySet());
  }

  @Test
  @Covers({"X1", "X2", "X3", "X4", "X5"})
  void onlyPermittedCallersGetPast() {
    Map<String, MethodDescriptor> rpcs = rpcs();
    try (TestNode node = TestNode.start(directory, "memory", "--bcrypt-cost=4");
        RawClient client = new RawClient(node.clientPort(), 10_000)) {
      for (int lease : new int[] {3, 4, 9}) {
        done(client, rpcs, "Lease/LeaseGrant", "TTL: 600 ID: " + lease);
      }
      for (Row row : TABLE) {
        assertThat(refusal(client, rpcs, row)).as("authentication is off, %s", row).isNull();
      }
      setUp(client, rpcs);
      List<RawClient> callers = callers(client, rpcs);
      List<String> wrong = new ArrayList<>();
      for (Row row : TABLE) {
        List<@Nullable String> refusals = new ArrayList<>();
        callers.forEach(caller -> refusals.add(refusal(caller, rpcs, row)));
        if (!refusals.equals(row.need().refusals)) {
          wrong.add(row + "\n    " + refusals);
        }
      }
      assertThat(wrong).isEmpty();
    }
  }

  /** The calls follow each other, so a put between two rows separates their lines. */
  @Test
  void eachChangingCallOfAUserLeavesOneLineInTheAuditLog() throws IOException {
    Map<String, MethodDescriptor> rpcs = rpcs();
    Path log = directory.resolve("audit.log");
    String[] flags = {"--bcrypt-cost=4", "--audit-log=" + log, "--audit-log-leased-keys"};
    try (TestNode node = TestNode.start(directory.resolve("data"), "memory", flags);
        RawClient client = new RawClient(node.clientPort(), 10_000)) {
      for (int lease : new int[] {3, 4, 9}) {
        done(client, rpcs, "Lease/LeaseGrant", "TTL: 600 ID: " + lease);
      }
      done(client, rpcs, "Auth/UserAdd", "name: 'ann' password: 'p'");
      done(client, rpcs, "Auth/RoleAdd", "name: 'anns'");
      setUp(client, rpcs);
      List<RawClient> callers = callers(client, rpcs);
      RawClient root = callers.get(callers.size() - 1);
      for (Row row : TABLE) {
        done(root, rpcs, "KV/Put", "key: 'next row'");
        callers.forEach(caller -> call(caller, rpcs, row));
      }
    }
    List<List<JsonObject>> linesOfRows = new ArrayList<>();
    for (String line : Files.readAllLines(log)) {
      if (line.contains("next row")) {
        linesOfRows.add(new ArrayList<>());
      } else if (!linesOfRows.isEmpty()) {
        linesOfRows.get(linesOfRows.size() - 1).add(new JsonObject(line));
      }
    }
    assertThat(linesOfRows).hasSameSizeAs(TABLE);
    for (int i = 0; i < TABLE.size(); i++) {
      assertLines(TABLE.get(i), linesOfRows.get(i));
    }
  }

  private static void assertLines(Row row, List<JsonObject> lines) {
    List<String> users = List.of("bob", "ann", "root");
    List<String> denied =
        users.stream()
            .filter(user -> row.need().refusals.get(2 + users.indexOf(user)) != null)
            .toList();
    List<String> permitted = users.stream().filter(user -> !denied.contains(user)).toList();
    List<String> authors =
        switch (row.rpc()) {
          // Where they are permitted, these rows find nothing to change.
          case "KV/DeleteRange", "Election/Proclaim", "Election/Resign" -> denied;
          case "KV/Txn" -> {
            if (row.request().startsWith("failure")) {
              yield denied;
            }
            yield row.request().contains("request_put") ? users : List.of();
          }
          // The first who may unlock leaves nothing for the next.
          case "Lock/Unlock" -> users.subList(0, denied.size() + 1);
          // These read before they write, and are denied there.
          case "Lock/Lock", "Election/Campaign" -> permitted;
          // Its password is wrong for every caller.
          case "Auth/Authenticate" -> Collections.nCopies(row.need().refusals.size(), "");
          case "Maintenance/Alarm" -> row.request().isEmpty() ? List.of() : users;
          default -> CHANGES_NOTHING.matcher(row.rpc()).matches() ? List.of() : users;
        };
    if (row.rpc().equals("Election/Proclaim")) {
      // Without a lease it first grants one, as in etcd, which is a change of its own.
      assertThat(lines.removeIf(line -> line.getString("action").equals("lease-grant"))).isTrue();
    }
    assertThat(lines.stream().map(line -> line.getString("user")).toList())
        .as("%s: %s", row, lines)
        .isEqualTo(authors);
    for (JsonObject line : lines) {
      assertThat(line.getMap())
          .containsEntry("call", row.rpc())
          .containsEntry("address", "127.0.0.1");
      assertThat(DENIED.equals(line.getString("error")))
          .as("%s", line)
          .isEqualTo(denied.contains(line.getString("user")));
    }
  }

  /** In the order of {@link Need#refusals}. */
  private static List<RawClient> callers(RawClient client, Map<String, MethodDescriptor> rpcs) {
    return List.of(
        client,
        client.as("AAAAAAAAAAAAAAAAAAAAAAAA.1"),
        client.as(login(client, rpcs, "bob")),
        client.as(login(client, rpcs, "ann")),
        client.as(login(client, rpcs, "root")));
  }

  private static void setUp(RawClient client, Map<String, MethodDescriptor> rpcs) {
    for (int lease : new int[] {1, 2}) {
      done(client, rpcs, "Lease/LeaseGrant", "TTL: 600 ID: " + lease);
      done(client, rpcs, "KV/Put", "key: 'k-" + lease + "' lease: " + lease);
    }
    done(client, rpcs, "KV/Put", "key: 'z9' lease: 9");
    done(client, rpcs, "Auth/RoleAdd", "name: 'root'");
    done(
        client,
        rpcs,
        "Auth/RoleGrantPermission",
        "name: 'anns' perm { permType: READWRITE key: 'k' range_end: 'l' }");
    done(client, rpcs, "Auth/UserGrantRole", "user: 'ann' role: 'anns'");
    for (String user : List.of("bob", "root")) {
      done(client, rpcs, "Auth/UserAdd", "name: '" + user + "' password: 'p'");
    }
    done(client, rpcs, "Auth/UserGrantRole", "user: 'root' role: 'root'");
    done(client, rpcs, "Auth/AuthEnable", "");
  }

  private static String login(RawClient client, Map<String, MethodDescriptor> rpcs, String user) {
    Message reply = done(client, rpcs, "Auth/Authenticate", "name: '" + user + "' password: 'p'");
    return (String) reply.getField(reply.getDescriptorForType().findFieldByName("token"));
  }

  private static Message done(
      RawClient client, Map<String, MethodDescriptor> rpcs, String rpc, String request) {
    return call(client, rpcs, row(rpc, Need.NOTHING, request)).value();
  }

  /** Returns the text with which a call is denied; null if it gets past, whatever happens then. */
  private static @Nullable String refusal(
      RawClient client, Map<String, MethodDescriptor> rpcs, Row row) {
    Reply<Message> reply = call(client, rpcs, row);
    assertThat(reply.status().getCode())
        .as("%s: %s", row, reply.status())
        .isNotIn(Status.Code.UNIMPLEMENTED, Status.Code.INTERNAL, Status.Code.DEADLINE_EXCEEDED);
    if (reply.ok() && reply.message() == null) {
      return SILENCE;
    }
    String text =
        reply.ok() ? reply.value().toString() : String.valueOf(reply.status().getDescription());
    return DENIALS.stream().filter(text::contains).findFirst().orElse(null);
  }

  private static Reply<Message> call(
      RawClient client, Map<String, MethodDescriptor> rpcs, Row row) {
    MethodDescriptor rpc = rpcs.get(row.rpc());
    DynamicMessage.Builder request = DynamicMessage.newBuilder(rpc.getInputType());
    try {
      TextFormat.merge(row.request(), request);
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(row.toString(), e);
    }
    String path = rpc.getService().getFullName() + "/" + rpc.getName();
    Message reply = DynamicMessage.getDefaultInstance(rpc.getOutputType());
    return rpc.isServerStreaming()
        ? client.first(path, request.build(), reply)
        : client.call(path, request.build(), reply);
  }
}
