package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.Secrets;
import io.mooring.api.etcdserverpb.AuthenticateRequest;
import io.mooring.api.os.ByteOrderMark;
import io.mooring.base.StartupException;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Auth;
import io.mooring.client.MooringException;
import io.mooring.client.internal.Call;
import io.mooring.client.internal.Rpc;
import io.mooring.client.internal.StatusException;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring user} commands, which take the same arguments as etcdctl's. */
@CommandLine.Command(
    name = "user",
    description = "Manage users, their passwords and their roles.",
    subcommands = {
      UserCommand.Add.class,
      UserCommand.Delete.class,
      UserCommand.Get.class,
      UserCommand.ListUsers.class,
      UserCommand.Passwd.class,
      UserCommand.GrantRole.class,
      UserCommand.RevokeRole.class
    })
public final class UserCommand {

  /** A command that acts on one user. */
  abstract static class Action extends AdminCommand {

    @Parameters(index = "0", paramLabel = "USER", description = "User name")
    String user = "";

    final int report(Invocation invocation, String outcome) {
      print(invocation, "user " + SafeText.of(user) + " " + outcome, JsonObject.of("user", user));
      return 0;
    }

    @Override
    protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
      return switch (rejection) {
        case USER_NOT_FOUND ->
            "no such user: "
                + SafeText.of(
                    user.contains(":")
                        ? Secrets.safePrefix(user.split(":", 2)[0]) + ":" + Secrets.HIDDEN
                        : user)
                + Hints.choices(user, cluster.await(cluster.client().auth().users()));
        case USER_EXISTS ->
            "user %s already exists; to change the password, run: %s"
                .formatted(SafeText.of(user), Hints.command("user passwd", user));
        case INVALID_AUTH_MANAGEMENT ->
            "while authentication is enabled, the root user must exist and keep the root role";
        default -> super.explain(rejection, cluster);
      };
    }
  }

  /** A picocli mixin that reads a new password from a prompt or from standard input. */
  static final class NewPassword {

    /** Keeps endless input from filling the heap. Servers accept only much shorter passwords. */
    private static final int MAX_BYTES = 4_096;

    @Option(
        names = "--interactive",
        order = 1,
        description =
            "Prompt for the password; with --interactive=false, read it from standard input"
                + " (default: prompt on a terminal)")
    private @Nullable Boolean interactive;

    String read(Invocation invocation) {
      boolean shouldPrompt =
          !Boolean.FALSE.equals(interactive) && invocation.host().isStdinTerminal();
      if (!shouldPrompt) {
        if (Boolean.TRUE.equals(interactive)) {
          invocation.noteIgnored("--interactive", "standard input is not a terminal");
        }
        return validate(readLine(invocation.in()));
      }
      String password = validate(promptForPassword(invocation, "New password: "));
      if (!password.equals(
          ByteOrderMark.removeFromLine(promptForPassword(invocation, "Confirm password: ")))) {
        throw UsageException.invalid("the passwords do not match");
      }
      return password;
    }

    static String validate(String rawPassword) {
      String password = ByteOrderMark.removeFromLine(rawPassword);
      if (password.isEmpty()) {
        throw UsageException.invalid(
            "the password is empty; enter it at the prompt, or pipe it to this command");
      }
      if (password.contains("\ufffd")) {
        throw UsageException.invalid("the password is not valid UTF-8");
      }
      return password;
    }

    private static String promptForPassword(Invocation invocation, String prompt) {
      return invocation
          .host()
          .askPassword(prompt)
          .orElseThrow(() ->
              UsageException.invalid(
                  "cannot prompt for a password: input ended, or output is not a terminal"));
    }

    private static String readLine(InputStream in) {
      ByteArrayOutputStream line = new ByteArrayOutputStream();
      try {
        for (int next = in.read(); next >= 0; next = in.read()) {
          // In UTF-16 this byte may be half of another character, so read to the end of the input.
          if (next == '\n' && !ByteOrderMark.isUtf16(line.toByteArray())) {
            break;
          }
          if (line.size() == MAX_BYTES) {
            throw UsageException.invalid("the password is too long");
          }
          line.write(next);
        }
      } catch (IOException e) {
        throw new StartupException("cannot read standard input: " + e.getMessage());
      }
      String text = new String(ByteOrderMark.remove(line.toByteArray()), UTF_8);
      return text.split("\n", 2)[0].replaceFirst("\r$", "");
    }
  }

  @CommandLine.Command(
      name = "add",
      description = {
        "Create a user with no roles.",
        "",
        "Prompts for the password, or reads it from standard input. USER:PASSWORD also works, but"
            + " other users of the machine can see command-line arguments."
      })
  static final class Add extends Action {

    @Mixin private NewPassword input = new NewPassword();

    @Option(
        names = "--new-user-password",
        order = 2,
        paramLabel = "PASSWORD",
        description = "Password for the new user; allows USER to contain a colon")
    private @Nullable String password;

    @Option(
        names = "--no-password",
        order = 3,
        description = "Create a user that can authenticate only with a client certificate")
    private boolean noPassword;

    @Option(
        names = "--if-not-exists",
        order = 4,
        description =
            "Succeed without output if the user already exists with this password; a different"
                + " password is an error")
    private boolean ifNotExists;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      if (noPassword && password != null) {
        throw UsageException.syntax("--no-password and --new-user-password are mutually exclusive");
      }
      int colon = user.indexOf(':');
      if (!noPassword && password == null && colon >= 0) {
        password = user.substring(colon + 1);
        user = user.substring(0, colon);
      }
      OptionValues.checkName("USER", user);
      if (input.interactive != null && (noPassword || password != null)) {
        invocation.noteIgnored(
            "--interactive",
            noPassword ? "--no-password is set" : "the password is on the command line");
      }
      String secret =
          noPassword
              ? ""
              : password == null ? input.read(invocation) : NewPassword.validate(password);
      Auth auth = cluster.client().auth();
      if (ifNotExists && await(auth.users()).contains(user)) {
        verifyPassword(cluster, secret, invocation);
        return 0;
      }
      await(noPassword ? auth.addUserWithoutPassword(user) : auth.addUser(user, secret));
      return report(invocation, "created");
    }

    /** Logs in as the existing user, which is the only way to compare a password with its hash. */
    private void verifyPassword(RemoteCluster cluster, String secret, Invocation invocation) {
      AuthenticateRequest login =
          AuthenticateRequest.newBuilder().setName(user).setPassword(secret).build();
      String exists = "user " + SafeText.of(user) + " already exists";
      try {
        await(cluster.transport().call(Call.of(Rpc.AUTHENTICATE, login)));
      } catch (MooringException e) {
        if (StatusException.is(e, EtcdError.AUTH_NOT_ENABLED)) {
          invocation.printError(
              "warning: "
                  + exists
                  + "; its password is unchanged, and cannot be checked while authentication is"
                  + " disabled");
        } else if (StatusException.is(e, EtcdError.NO_PASSWORD_USER)) {
          if (!noPassword) {
            throw new StartupException(exists + " without a password; delete it first");
          }
        } else if (!StatusException.is(e, EtcdError.AUTH_FAILED)) {
          throw e;
        } else if (noPassword) {
          throw new StartupException(exists + " with a password; delete it first");
        } else {
          throw new StartupException(
              exists
                  + " with a different password; to change it, run: "
                  + Hints.command("user passwd", user));
        }
      }
    }
  }

  @CommandLine.Command(name = "delete", description = "Delete a user.")
  static final class Delete extends Action {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().deleteUser(user));
      return report(invocation, "deleted");
    }
  }

  @CommandLine.Command(name = "get", description = "Show a user's roles.")
  static final class Get extends Action {

    @Option(names = "--detail", order = 1, description = "Also show the permissions of each role")
    private boolean detail;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Auth auth = cluster.client().auth();
      List<String> roles = await(auth.rolesOf(user));
      String names = roles.stream().map(SafeText::of).collect(Collectors.joining(", "));
      print(
          invocation,
          "user "
              + SafeText.of(user)
              + " has "
              + (roles.isEmpty() ? "no roles" : "roles: " + names),
          JsonObject.of("user", user, "roles", roles));
      if (detail) {
        for (String role : roles) {
          RoleDescription description = RoleDescription.read(auth, role);
          print(invocation, description.text(), description.json());
        }
      }
      return 0;
    }
  }

  @CommandLine.Command(name = "list", description = "List all users.")
  static final class ListUsers extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      for (String user : await(cluster.client().auth().users())) {
        print(invocation, SafeText.of(user), JsonObject.of("user", user));
      }
      return 0;
    }
  }

  @CommandLine.Command(
      name = "passwd",
      description = "Change a user's password. Prompts for it, or reads it from standard input.")
  static final class Passwd extends Action {

    @Mixin private NewPassword input = new NewPassword();

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Auth auth = cluster.client().auth();
      // A name may contain a colon, but NAME:PASSWORD must not be sent to the server as a name.
      if (user.contains(":") && !await(auth.users()).contains(user)) {
        throw UsageException.invalid(
            "user not found; pass only the name, and enter the new password at the prompt or on"
                + " standard input");
      }
      await(auth.changePassword(user, input.read(invocation)));
      return report(invocation, "has a new password");
    }
  }

  /** A command that acts on one of a user's roles. */
  abstract static class RoleAction extends Action {

    @Parameters(index = "1", paramLabel = "ROLE", description = "Role name")
    String role = "";

    @Override
    protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
      return switch (rejection) {
        case ROLE_NOT_FOUND -> RoleCommand.notFoundMessage(cluster, role);
        case ROLE_NOT_GRANTED ->
            "user %s does not have role %s%s"
                .formatted(
                    SafeText.of(user),
                    SafeText.of(role),
                    Hints.choices(role, cluster.await(cluster.client().auth().rolesOf(user))));
        default -> super.explain(rejection, cluster);
      };
    }
  }

  @CommandLine.Command(name = "grant-role", description = "Grant a role to a user.")
  static final class GrantRole extends RoleAction {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().grantRole(user, role));
      return report(invocation, "granted role " + SafeText.of(role));
    }
  }

  @CommandLine.Command(name = "revoke-role", description = "Revoke a role from a user.")
  static final class RevokeRole extends RoleAction {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().revokeRole(user, role));
      return report(invocation, "no longer has role " + SafeText.of(role));
    }
  }
}
