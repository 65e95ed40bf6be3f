package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.Secrets;
import io.mooring.api.os.ByteOrderMark;
import io.mooring.base.StartException;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.command.Values;
import io.mooring.client.Auth;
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

/** The commands of {@code mooring user}, with the arguments of etcdctl's. */
@CommandLine.Command(
    name = "user",
    description = "Manages users, their passwords and their roles.",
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

  /** A command about one user. */
  abstract static class Action extends AdminCommand {

    @Parameters(index = "0", paramLabel = "USER", description = "the name of the user")
    String user = "";

    final int report(Invocation invocation, String outcome) {
      print(
          invocation, "the user " + SafeText.of(user) + " " + outcome, JsonObject.of("user", user));
      return 0;
    }

    @Override
    protected @Nullable String explain(EtcdError refusal, RemoteCluster cluster) {
      return switch (refusal) {
        case USER_NOT_FOUND ->
            "there is no user "
                + SafeText.of(user.contains(":") ? Secrets.hideAfterName(user) : user)
                + Hints.choices(user, cluster.await(cluster.client().auth().users()));
        case USER_EXISTS ->
            "the user %s exists already; to change its password, run: %s"
                .formatted(SafeText.of(user), Hints.command("user passwd", user));
        case INVALID_AUTH_MANAGEMENT ->
            "while authentication is on, the user root must exist and keep the role root";
        default -> super.explain(refusal, cluster);
      };
    }
  }

  /** Where a new password comes from. A mixin of picocli. */
  static final class NewPassword {

    /** Far above what a server accepts. An endless input must not fill the heap. */
    private static final int MAX_BYTES = 4_096;

    @Option(
        names = "--interactive",
        order = 1,
        description = "with =false, reads a line of the standard input, as without a terminal")
    private @Nullable Boolean interactive;

    String read(Invocation invocation) {
      boolean asks = !Boolean.FALSE.equals(interactive) && invocation.host().readsTerminal();
      if (!asks) {
        if (Boolean.TRUE.equals(interactive)) {
          invocation.noteIgnored("--interactive", "the standard input is no terminal");
        }
        return checked(readLine(invocation.in()));
      }
      String password = checked(ask(invocation, "New password: "));
      if (!password.equals(ByteOrderMark.removeFromLine(ask(invocation, "Type it again: ")))) {
        throw UsageException.invalid("the two passwords differ");
      }
      return password;
    }

    static String checked(String given) {
      String password = ByteOrderMark.removeFromLine(given);
      if (password.isEmpty()) {
        throw UsageException.invalid(
            "the password is empty; type it, or pipe it into this command");
      }
      if (password.contains("\ufffd")) {
        throw UsageException.invalid("the password is not UTF-8");
      }
      return password;
    }

    private static String ask(Invocation invocation, String prompt) {
      return invocation
          .host()
          .askPassword(prompt)
          .orElseThrow(
              () -> UsageException.invalid("no password was typed, or the output is no terminal"));
    }

    private static String readLine(InputStream in) {
      ByteArrayOutputStream line = new ByteArrayOutputStream();
      try {
        for (int next = in.read(); next >= 0; next = in.read()) {
          // In UTF-16 this byte may be half of another character, so all of the input is read.
          if (next == '\n' && !ByteOrderMark.isUtf16(line.toByteArray())) {
            break;
          }
          if (line.size() == MAX_BYTES) {
            throw UsageException.invalid("the password is too long");
          }
          line.write(next);
        }
      } catch (IOException e) {
        throw new StartException("cannot read the standard input: " + e.getMessage());
      }
      String text = new String(ByteOrderMark.remove(line.toByteArray()), UTF_8);
      return text.split("\n", 2)[0].replaceFirst("\r$", "");
    }
  }

  @CommandLine.Command(
      name = "add",
      description = {
        "Adds a user, without any role.",
        "",
        "It asks for the password, or reads it from a pipe. USER:PASSWORD works, too, but other"
            + " users of the machine can see arguments."
      })
  static final class Add extends Action {

    @Mixin private NewPassword input = new NewPassword();

    @Option(
        names = "--new-user-password",
        order = 2,
        paramLabel = "PASSWORD",
        description = "the password; USER may then have a colon")
    private @Nullable String password;

    @Option(names = "--no-password", order = 3, description = "logs in only with a certificate")
    private boolean noPassword;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      if (noPassword && password != null) {
        throw UsageException.syntax("give only one of --no-password and --new-user-password");
      }
      int colon = user.indexOf(':');
      if (!noPassword && password == null && colon >= 0) {
        password = user.substring(colon + 1);
        user = user.substring(0, colon);
      }
      Values.checkName("USER", user);
      if (input.interactive != null && (noPassword || password != null)) {
        invocation.noteIgnored(
            "--interactive", noPassword ? "the user gets no password" : "the password is given");
      }
      Auth auth = cluster.client().auth();
      if (noPassword) {
        await(auth.addUserWithoutPassword(user));
      } else if (password == null) {
        await(auth.addUser(user, input.read(invocation)));
      } else {
        await(auth.addUser(user, NewPassword.checked(password)));
      }
      return report(invocation, "is added");
    }
  }

  @CommandLine.Command(name = "delete", description = "Deletes a user.")
  static final class Delete extends Action {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().deleteUser(user));
      return report(invocation, "is deleted");
    }
  }

  @CommandLine.Command(name = "get", description = "Shows the roles of a user.")
  static final class Get extends Action {

    @Option(names = "--detail", order = 1, description = "also shows their permissions")
    private boolean detail;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Auth auth = cluster.client().auth();
      List<String> roles = await(auth.rolesOf(user));
      String names = roles.stream().map(SafeText::of).collect(Collectors.joining(", "));
      print(
          invocation,
          "the user "
              + SafeText.of(user)
              + " has "
              + (roles.isEmpty() ? "no role" : "the roles " + names),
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

  @CommandLine.Command(name = "list", description = "Lists the users.")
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
      description = "Changes a password. It asks for the new one, or reads it from a pipe.")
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

  /** A command about one role of a user. */
  abstract static class RoleAction extends Action {

    @Parameters(index = "1", paramLabel = "ROLE", description = "the name of the role")
    String role = "";

    @Override
    protected @Nullable String explain(EtcdError refusal, RemoteCluster cluster) {
      return switch (refusal) {
        case ROLE_NOT_FOUND -> RoleCommand.describeAbsence(cluster, role);
        case ROLE_NOT_GRANTED ->
            "the user %s does not have the role %s%s"
                .formatted(
                    SafeText.of(user),
                    SafeText.of(role),
                    Hints.choices(role, cluster.await(cluster.client().auth().rolesOf(user))));
        default -> super.explain(refusal, cluster);
      };
    }
  }

  @CommandLine.Command(name = "grant-role", description = "Gives a role to a user.")
  static final class GrantRole extends RoleAction {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().grantRole(user, role));
      return report(invocation, "has the role " + SafeText.of(role));
    }
  }

  @CommandLine.Command(name = "revoke-role", description = "Takes a role away from a user.")
  static final class RevokeRole extends RoleAction {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().revokeRole(user, role));
      return report(invocation, "no longer has the role " + SafeText.of(role));
    }
  }
}
