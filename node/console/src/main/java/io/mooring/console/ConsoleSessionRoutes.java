package io.mooring.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.internalpb.ReplicaStatus;
import io.mooring.base.MemberInfo;
import io.mooring.machine.View;
import io.mooring.machine.auth.Access.Privilege;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.zip.CRC32;

/**
 * Tells a page who is logged in and which member it is connected to. Pages poll this route every
 * few seconds, which also serves as a liveness check of the member.
 */
final class ConsoleSessionRoutes {

  private static final int MAX_WRITABLE_RANGES = 20;

  private final Console.Dependencies dependencies;

  ConsoleSessionRoutes(Console.Dependencies dependencies) {
    this.dependencies = dependencies;
  }

  void addTo(ApiRoutes api) {
    api.get(
        "session",
        Privilege.NOTHING,
        call ->
            dependencies
                .access()
                .authenticate(call.context())
                .map(caller -> describeSession(caller, call.context().clientIdentity().address())));
  }

  /**
   * If authentication is enabled, an anonymous caller learns only that fact, as with the AuthStatus
   * RPC.
   */
  private JsonObject describeSession(Caller caller, String address) {
    View view = dependencies.consensus().view();
    boolean authEnabled = view.auth().enabled();
    JsonObject session =
        new JsonObject().put("authEnabled", authEnabled).put("user", caller.user());
    if (authEnabled && caller.user().isEmpty()) {
      return session;
    }
    MemberInfo member = dependencies.member();
    return session
        .put("address", address)
        .put("others", otherConsoles(view))
        .put("permissions", authEnabled ? permissionsHash(view.auth(), caller.user()) : "")
        .put("writable", authEnabled ? writableRanges(view.auth(), caller.user()) : null)
        .put("root", !authEnabled || Authorizer.isRoot(view.auth(), caller))
        .put(
            "member",
            new JsonObject()
                .put("id", Long.toHexString(member.memberId()))
                .put("name", ownName(view))
                .put("cluster", Long.toHexString(member.clusterId()))
                .put("version", member.ownVersion())
                .put("learner", view.members().isLearner(member.memberId()))
                .put("hasLeader", dependencies.consensus().status().leaderId() != 0));
  }

  /** Lists the first ranges that a user's roles may write, and counts all of them. */
  private static JsonObject writableRanges(AuthTable auth, String name) {
    List<KeyRange> ranges = Authorizer.writable(auth, name);
    JsonArray rows = new JsonArray();
    for (KeyRange range : ranges.subList(0, Math.min(ranges.size(), MAX_WRITABLE_RANGES))) {
      byte[] to = range.to();
      rows.add(
          new JsonObject()
              .put("from", KeyRows.base64(ByteString.copyFrom(range.from())))
              .put("to", to == null ? "" : KeyRows.base64(ByteString.copyFrom(to))));
    }
    return new JsonObject().put("rows", rows).put("total", ranges.size());
  }

  private String ownName(View view) {
    long id = dependencies.member().memberId();
    Member listed = view.members().get(id);
    return listed != null
        ? listed.getName()
        : dependencies.cluster().links().replicas().stream()
            .filter(replica -> replica.getId() == id)
            .map(ReplicaStatus::getName)
            .findAny()
            .orElse("");
  }

  /**
   * Returns a hash that changes when the user's permissions change. Lists silently omit unreadable
   * keys, so a page has no other way to notice.
   */
  private static String permissionsHash(AuthTable auth, String name) {
    CRC32 hash = new CRC32();
    User user = auth.user(name);
    for (String roleName : user == null ? List.<String>of() : user.getRolesList()) {
      Role role = auth.role(roleName);
      hash.update(role == null ? roleName.getBytes(UTF_8) : role.toByteArray());
    }
    return Long.toHexString(hash.getValue());
  }

  /**
   * Lists the other voting members' consoles, to which the user can switch if this member fails.
   * Only HTTP and HTTPS URLs may become links.
   */
  private JsonArray otherConsoles(View view) {
    JsonArray others = new JsonArray();
    for (Member other : view.members().list()) {
      if (other.getID() != dependencies.member().memberId() && !other.getIsLearner()) {
        other.getClientURLsList().stream()
            .filter(url -> url.startsWith("http://") || url.startsWith("https://"))
            .findFirst()
            .map(url ->
                new JsonObject().put("name", other.getName()).put("console", url + Console.PATH))
            .ifPresent(others::add);
      }
    }
    return others;
  }
}
