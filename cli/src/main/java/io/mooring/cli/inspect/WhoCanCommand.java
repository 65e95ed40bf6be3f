package io.mooring.cli.inspect;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.etcdserverpb.AuthRoleGetResponse;
import io.mooring.api.etcdserverpb.AuthRoleListRequest;
import io.mooring.api.etcdserverpb.AuthRoleListResponse;
import io.mooring.api.etcdserverpb.AuthUserGetRequest;
import io.mooring.api.etcdserverpb.AuthUserGetResponse;
import io.mooring.api.etcdserverpb.AuthUserListRequest;
import io.mooring.api.etcdserverpb.AuthUserListResponse;
import io.mooring.api.internalpb.AuthState;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.ConnectionOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.RangeOptions;
import io.mooring.cli.command.SafeText;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.net.client.MemberConnection;
import java.io.PrintStream;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/**
 * The command {@code mooring auth who-can}. It reads users and roles from a cluster, and asks the
 * same {@link Authorizer} as the server which of them may read or write a key. This works with
 * etcd, too.
 */
@CommandLine.Command(
    name = "who-can",
    description = {
      "Lists the users that may read or write a key or a range of keys.",
      "",
      "With authentication it needs a user with the role root."
    })
final class WhoCanCommand implements Command {

  @Mixin private RangeOptions keys = new RangeOptions();
  @Mixin private ConnectionOptions options = new ConnectionOptions();

  @Override
  public int run(Invocation invocation) {
    KeyRange range = keys.range();
    try (MemberConnection connection =
        MemberConnection.open(options.values(invocation.environment()), Map.of())) {
      print(readTable(connection), range, invocation.out());
      return 0;
    }
  }

  private static void print(AuthTable table, KeyRange range, PrintStream out) {
    Set<String> readers = new TreeSet<>(Authorizer.usersWith(table, Access.reading(range)));
    Set<String> writers = new TreeSet<>(Authorizer.usersWith(table, Access.writing(range)));
    Set<String> all = new TreeSet<>(readers);
    all.addAll(writers);
    for (String name : all) {
      String rights =
          readers.contains(name) ? writers.contains(name) ? "read, write" : "read" : "write";
      out.printf("%-20s %s%n", SafeText.of(name), rights);
    }
    if (all.isEmpty()) {
      out.println("no user");
    }
  }

  /** Reads the users and roles of the cluster. */
  private static AuthTable readTable(MemberConnection connection) {
    AuthTable table =
        AuthTable.OFF.with(AuthState.newBuilder().setEnabled(true).setRevision(1).build());
    AuthUserListResponse users =
        connection.call(
            "Auth",
            "UserList",
            AuthUserListRequest.getDefaultInstance(),
            AuthUserListResponse.getDefaultInstance());
    for (String name : users.getUsersList()) {
      AuthUserGetResponse user =
          connection.call(
              "Auth",
              "UserGet",
              AuthUserGetRequest.newBuilder().setName(name).build(),
              AuthUserGetResponse.getDefaultInstance());
      table =
          table.with(
              UserRecord.newBuilder()
                  .setUser(
                      User.newBuilder()
                          .setName(ByteString.copyFromUtf8(name))
                          .addAllRoles(user.getRolesList()))
                  .build());
    }
    AuthRoleListResponse roles =
        connection.call(
            "Auth",
            "RoleList",
            AuthRoleListRequest.getDefaultInstance(),
            AuthRoleListResponse.getDefaultInstance());
    for (String name : roles.getRolesList()) {
      AuthRoleGetResponse role =
          connection.call(
              "Auth",
              "RoleGet",
              AuthRoleGetRequest.newBuilder().setRole(name).build(),
              AuthRoleGetResponse.getDefaultInstance());
      table =
          table.with(
              Role.newBuilder()
                  .setName(ByteString.copyFromUtf8(name))
                  .addAllKeyPermission(role.getPermList())
                  .build());
    }
    return table;
  }
}
