package io.mooring.testkit.internal.server;

import at.favre.lib.crypto.bcrypt.BCrypt;
import com.google.protobuf.ByteString;
import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.UserAddOptions;
import io.mooring.api.etcdserverpb.AuthDisableRequest;
import io.mooring.api.etcdserverpb.AuthEnableRequest;
import io.mooring.api.etcdserverpb.AuthRoleAddRequest;
import io.mooring.api.etcdserverpb.AuthRoleDeleteRequest;
import io.mooring.api.etcdserverpb.AuthRoleGrantPermissionRequest;
import io.mooring.api.etcdserverpb.AuthUserAddRequest;
import io.mooring.api.etcdserverpb.AuthUserDeleteRequest;
import io.mooring.api.etcdserverpb.AuthUserGrantRoleRequest;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.api.internalpb.AuthState;
import io.mooring.api.internalpb.Command;
import io.mooring.machine.auth.AuthTable;
import io.mooring.testkit.internal.bridge.ClusterSpec.User;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates the users defined on the builder, and restores them after a test has changed them. */
final class PredefinedUsers {

  private static final int MAX_PASSWORD_BYTES = 72;

  /** The commands that create the builder's users in a cluster that has no users. */
  private final List<AuthCommand.Builder> installCommands = new ArrayList<>();

  /**
   * The auth state after the last installation. The current state differs from it if a test has
   * changed a user or role, or has enabled or disabled authentication.
   */
  private @Nullable AuthState installed;

  /**
   * Hashes the passwords.
   *
   * @throws IllegalArgumentException if a password is too long
   */
  PredefinedUsers(List<User> users) {
    if (users.isEmpty()) {
      installed = AuthTable.DISABLED.state();
      return;
    }
    if (users.stream().noneMatch(user -> user.name().equals(AuthTable.ROOT))) {
      UserAddOptions noPassword = UserAddOptions.newBuilder().setNoPassword(true).build();
      addUser(AuthUserAddRequest.newBuilder().setName(AuthTable.ROOT).setOptions(noPassword));
    }
    for (User user : users) {
      addUser(AuthUserAddRequest.newBuilder().setName(user.name()).setHashedPassword(hash(user)));
      if (!user.name().equals(AuthTable.ROOT)) {
        (user.prefixes().isEmpty() ? List.of("") : user.prefixes())
            .forEach(prefix -> grantPrefix(user.name(), prefix));
      }
    }
    installCommands.add(auth().setEnable(AuthEnableRequest.getDefaultInstance()));
  }

  /** Adds a user, and a role with the same name. */
  private void addUser(AuthUserAddRequest.Builder user) {
    String name = user.getName();
    installCommands.add(auth().setUserAdd(user));
    installCommands.add(auth().setRoleAdd(AuthRoleAddRequest.newBuilder().setName(name)));
    installCommands.add(
        auth().setUserGrantRole(AuthUserGrantRoleRequest.newBuilder().setUser(name).setRole(name)));
  }

  private void grantPrefix(String role, String prefix) {
    Permission.Builder keys = Permission.newBuilder().setPermType(Permission.Type.READWRITE);
    if (prefix.isEmpty()) {
      keys.setKey(StoreOperations.ZERO_BYTE).setRangeEnd(StoreOperations.ZERO_BYTE);
    } else {
      byte[] end = prefix.getBytes(StandardCharsets.UTF_8);
      end[end.length - 1]++; // cannot overflow: UTF-8 never contains 0xff
      keys.setKey(ByteString.copyFromUtf8(prefix)).setRangeEnd(ByteString.copyFrom(end));
    }
    installCommands.add(
        auth()
            .setRoleGrantPermission(
                AuthRoleGrantPermissionRequest.newBuilder().setName(role).setPerm(keys)));
  }

  /** Restores the users. Does nothing if they are unchanged, so that existing tokens stay valid. */
  void restore(LeaderProposer leader) {
    AuthTable table = leader.view().auth();
    if (table.state().equals(installed)) {
      return;
    }
    List<AuthCommand.Builder> commands = new ArrayList<>();
    commands.add(auth().setDisable(AuthDisableRequest.getDefaultInstance()));
    for (String user : table.userNames()) {
      commands.add(auth().setUserDelete(AuthUserDeleteRequest.newBuilder().setName(user)));
    }
    for (String role : table.roleNames()) {
      commands.add(auth().setRoleDelete(AuthRoleDeleteRequest.newBuilder().setRole(role)));
    }
    commands.addAll(installCommands);
    leader.propose(commands.stream().map(each -> Command.newBuilder().setAuth(each)).toList());
    installed = leader.view().auth().state();
  }

  private static AuthCommand.Builder auth() {
    return AuthCommand.newBuilder();
  }

  private static String hash(User user) {
    byte[] password = user.password().getBytes(StandardCharsets.UTF_8);
    if (password.length > MAX_PASSWORD_BYTES) {
      throw new IllegalArgumentException(
          "the password of " + user.name() + " exceeds " + MAX_PASSWORD_BYTES + " bytes");
    }
    return Base64.getEncoder()
        .encodeToString(BCrypt.withDefaults().hash(BCrypt.MIN_COST, password));
  }
}
