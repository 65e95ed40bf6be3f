package io.mooring.cli.auth;

import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Role;
import io.mooring.api.authpb.User;
import io.mooring.api.etcdserverpb.AuthRoleGetRequest;
import io.mooring.api.internalpb.AuthState;
import io.mooring.api.internalpb.UserRecord;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.ConnectionOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.RangeOptions;
import io.mooring.cli.command.SafeText;
import io.mooring.client.Auth;
import io.mooring.client.Bytes;
import io.mooring.client.internal.Rpc;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.member.bootstrap.RemoteCluster;
import java.io.PrintStream;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/**
 * The {@code mooring auth who-can} command. It fetches the cluster's users and roles, and evaluates
 * access to a key with the same {@link Authorizer} as the server. It also works with etcd.
 */
@CommandLine.Command(
    name = "who-can",
    description = {
      "List the users who can read or write a key or a range of keys.",
      "",
      "With authentication enabled, this command requires the root role."
    })
final class WhoCanCommand implements Command {

  @Mixin private RangeOptions keys = new RangeOptions();
  @Mixin private ConnectionOptions options = new ConnectionOptions();

  @Override
  public int run(Invocation invocation) {
    var requested = keys.range();
    KeyRange range = KeyRange.of(toByteString(requested.start()), toByteString(requested.end()));
    try (RemoteCluster cluster = options.open(invocation)) {
      print(readTable(cluster), range, invocation.out());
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
      out.println("no users");
    }
  }

  /** Reads the cluster's users and roles. */
  private static AuthTable readTable(RemoteCluster cluster) {
    Auth auth = cluster.client().auth();
    AuthTable table =
        AuthTable.DISABLED.with(AuthState.newBuilder().setEnabled(true).setRevision(1).build());
    for (String name : cluster.await(auth.users())) {
      User.Builder user =
          User.newBuilder()
              .setName(ByteString.copyFromUtf8(name))
              .addAllRoles(cluster.await(auth.rolesOf(name)));
      table = table.with(UserRecord.newBuilder().setUser(user).build());
    }
    for (String name : cluster.await(auth.roles())) {
      AuthRoleGetRequest request = AuthRoleGetRequest.newBuilder().setRole(name).build();
      table =
          table.with(
              Role.newBuilder()
                  .setName(ByteString.copyFromUtf8(name))
                  .addAllKeyPermission(cluster.call(Rpc.ROLE_GET, request).getPermList())
                  .build());
    }
    return table;
  }

  private static ByteString toByteString(Bytes bytes) {
    return ByteString.copyFrom(bytes.toArray());
  }
}
