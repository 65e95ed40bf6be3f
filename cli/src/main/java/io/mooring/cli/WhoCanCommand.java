package io.mooring.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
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
import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.net.client.MemberConnection;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The command {@code mooring auth who-can}. It reads users and roles from a cluster, and asks the
 * same {@link Authorizer} as the server which of them may read or write a key. This works with
 * etcd, too.
 */
public final class WhoCanCommand {

  /** The text of {@code mooring auth --help}. */
  public static final String HELP =
      """
      Usage: mooring auth who-can KEY [RANGE_END] [options]

      Lists the users that may read or write a key or a range of keys.

        --prefix               all keys that begin with KEY
        --from-key             all keys from KEY on

      """
          + MemberConnection.HELP;

  private static final Set<String> SWITCHES = Set.of("prefix", "from-key");

  private final MemberConnection connection;

  private WhoCanCommand(MemberConnection connection) {
    this.connection = connection;
  }

  /**
   * Runs the command.
   *
   * @param words the arguments after {@code auth}
   * @return the exit code
   * @throws StartException when the cluster does not answer, or refuses to
   */
  public static int run(List<String> words, Map<String, String> environment, PrintStream out) {
    if (words.isEmpty() || !words.get(0).equals("who-can")) {
      throw ConfigException.usage("auth: the only command is who-can (see mooring auth --help)");
    }
    CommandWords given =
        CommandWords.parse(
            "auth", words.subList(1, words.size()), MemberConnection.OPTIONS, SWITCHES);
    List<String> keys = Stream.concat(given.arguments().stream(), given.rest().stream()).toList();
    KeyRange range = range(keys, given.flags().keySet());
    try (MemberConnection connection = MemberConnection.open(given.flags(), environment)) {
      new WhoCanCommand(connection).print(range, out);
      return 0;
    }
  }

  private static KeyRange range(List<String> keys, Set<String> options) {
    boolean prefix = options.contains("prefix");
    boolean fromKey = options.contains("from-key");
    int ends = (keys.size() == 2 ? 1 : 0) + (prefix ? 1 : 0) + (fromKey ? 1 : 0);
    if (keys.isEmpty() || keys.size() > 2 || ends > 1) {
      throw ConfigException.usage("who-can needs a key, and at most one kind of range");
    }
    ByteString key = ByteString.copyFromUtf8(keys.get(0));
    ByteString end = keys.size() == 2 ? ByteString.copyFromUtf8(keys.get(1)) : ByteString.EMPTY;
    if (fromKey) {
      end = ByteString.copyFrom(new byte[1]);
    }
    return prefix ? KeyRange.ofPrefix(key) : KeyRange.of(key, end);
  }

  private void print(KeyRange range, PrintStream out) {
    AuthTable table = readTable();
    Set<String> readers = new TreeSet<>(Authorizer.usersWith(table, Access.reading(range)));
    Set<String> writers = new TreeSet<>(Authorizer.usersWith(table, Access.writing(range)));
    Set<String> all = new TreeSet<>(readers);
    all.addAll(writers);
    for (String name : all) {
      String rights =
          readers.contains(name) ? writers.contains(name) ? "read, write" : "read" : "write";
      out.printf("%-20s %s%n", name, rights);
    }
    if (all.isEmpty()) {
      out.println("no user");
    }
  }

  /** Reads the users and roles of the cluster. */
  private AuthTable readTable() {
    AuthTable table =
        AuthTable.OFF.with(AuthState.newBuilder().setEnabled(true).setRevision(1).build());
    AuthUserListResponse users =
        call(
            "UserList",
            AuthUserListRequest.getDefaultInstance(),
            AuthUserListResponse.getDefaultInstance());
    for (String name : users.getUsersList()) {
      AuthUserGetResponse user =
          call(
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
        call(
            "RoleList",
            AuthRoleListRequest.getDefaultInstance(),
            AuthRoleListResponse.getDefaultInstance());
    for (String name : roles.getRolesList()) {
      AuthRoleGetResponse role =
          call(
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

  private <R extends Message> R call(String method, Message request, R reply) {
    return connection.call("Auth", method, request, reply);
  }
}
