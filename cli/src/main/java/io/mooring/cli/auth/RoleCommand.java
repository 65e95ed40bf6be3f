package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.error.EtcdError;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.RangeOptions;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code mooring role} commands, which take the same arguments as etcdctl's. */
@CommandLine.Command(
    name = "role",
    description = "Manage roles and their permissions.",
    subcommands = {
      RoleCommand.Add.class,
      RoleCommand.Delete.class,
      RoleCommand.Get.class,
      RoleCommand.ListRoles.class,
      RoleCommand.GrantPermission.class,
      RoleCommand.RevokePermission.class
    })
public final class RoleCommand {

  private static final String KEY_HELP = "Key, or the start of a range";
  private static final String END_HELP = "End of the range (exclusive)";

  static String notFoundMessage(RemoteCluster cluster, String role) {
    return "no such role: %s%s\nTo create it, run: %s"
        .formatted(
            SafeText.of(role),
            Hints.choices(role, cluster.await(cluster.client().auth().roles())),
            Hints.command("role add", role));
  }

  /** A command that acts on one role. */
  abstract static class Action extends AdminCommand {

    @Parameters(index = "0", paramLabel = "ROLE", description = "Role name")
    String role = "";

    final int report(Invocation invocation, String outcome) {
      print(invocation, "role " + SafeText.of(role) + " " + outcome, JsonObject.of("role", role));
      return 0;
    }

    @Override
    protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
      return switch (rejection) {
        case ROLE_NOT_FOUND -> notFoundMessage(cluster, role);
        case ROLE_EXISTS -> "role " + SafeText.of(role) + " already exists";
        case INVALID_AUTH_MANAGEMENT ->
            "the root role cannot be deleted while authentication is enabled";
        case PERMISSION_NOT_GRANTED ->
            "the role has no permission on exactly this key or range; "
                + RoleDescription.read(cluster.client().auth(), role).text();
        default -> super.explain(rejection, cluster);
      };
    }
  }

  @CommandLine.Command(name = "add", description = "Create a role with no permissions.")
  static final class Add extends Action {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      OptionValues.checkName("ROLE", role);
      await(cluster.client().auth().addRole(role));
      return report(invocation, "created");
    }
  }

  @CommandLine.Command(
      name = "delete",
      description = "Delete a role, and revoke it from all users.")
  static final class Delete extends Action {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().deleteRole(role));
      return report(invocation, "deleted");
    }
  }

  @CommandLine.Command(name = "get", description = "Show a role's permissions.")
  static final class Get extends Action {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      RoleDescription description = RoleDescription.read(cluster.client().auth(), role);
      print(invocation, description.text(), description.json());
      return 0;
    }
  }

  @CommandLine.Command(name = "list", description = "List all roles.")
  static final class ListRoles extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      for (String role : await(cluster.client().auth().roles())) {
        print(invocation, SafeText.of(role), JsonObject.of("role", role));
      }
      return 0;
    }
  }

  @CommandLine.Command(
      name = "grant-permission",
      description = "Grant a role access to a key or a range of keys.")
  static final class GrantPermission extends Action {

    @Parameters(
        index = "1",
        paramLabel = "TYPE",
        description = "Access type: read, write or readwrite")
    private String type = "";

    @Parameters(index = "2", paramLabel = "KEY", description = KEY_HELP)
    private String key = "";

    @Parameters(index = "3", arity = "0..1", paramLabel = "RANGE_END", description = END_HELP)
    private @Nullable String end;

    @Mixin private RangeOptions.Flags flags = new RangeOptions.Flags();

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Permission.Access access =
          Stream.of(Permission.Access.values())
              .filter(it -> RoleDescription.accessName(it).equalsIgnoreCase(type))
              .findAny()
              .orElseThrow(
                  () -> UsageException.invalid("TYPE", type, "must be read, write or readwrite"));
      if (flags.isEmptyPrefix(key)) {
        // An unset shell variable must not grant access to all keys.
        throw UsageException.invalid("the prefix is empty; to select all keys, use '' --from-key");
      }
      Permission permission = Permission.of(access, flags.range(key, end));
      await(cluster.client().auth().grantPermission(role, permission));
      return report(invocation, "granted " + RoleDescription.describe(permission));
    }
  }

  @CommandLine.Command(
      name = "revoke-permission",
      description = "Revoke a permission. Specify the key or range exactly as it was granted.")
  static final class RevokePermission extends Action {

    @Parameters(index = "1", paramLabel = "KEY", description = KEY_HELP)
    private String key = "";

    @Parameters(index = "2", arity = "0..1", paramLabel = "RANGE_END", description = END_HELP)
    private @Nullable String end;

    @Mixin private RangeOptions.Flags flags = new RangeOptions.Flags();

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      KeyRange keys = flags.range(key, end);
      await(cluster.client().auth().revokePermission(role, keys));
      return report(invocation, "no longer has a permission on " + RoleDescription.describe(keys));
    }
  }
}
