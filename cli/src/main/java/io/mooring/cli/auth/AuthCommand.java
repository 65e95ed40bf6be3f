package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.error.EtcdError;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.client.Auth;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** The group {@code mooring auth}. */
@CommandLine.Command(
    name = "auth",
    description = "Turns authentication on and off, and explains permissions.",
    subcommands = {
      AuthCommand.Enable.class,
      AuthCommand.Disable.class,
      AuthCommand.Status.class,
      WhoCanCommand.class,
      NamespaceRoleCommand.class
    })
public final class AuthCommand {

  private static final String ROOT = "root";

  @CommandLine.Command(
      name = "enable",
      description = {
        "Turns authentication on. From then on every client needs a user.",
        "",
        "The user root must exist. It gets the role root if it lacks it."
      })
  static final class Enable extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Auth auth = cluster.client().auth();
      if (!await(auth.rolesOf(ROOT)).contains(ROOT)) {
        await(auth.grantRole(ROOT, ROOT));
      }
      await(auth.enable());
      print(invocation, "authentication is on", JsonObject.of("enabled", true));
      return 0;
    }

    @Override
    protected @Nullable String explain(EtcdError refusal, RemoteCluster cluster) {
      return refusal == EtcdError.USER_NOT_FOUND
          ? "authentication needs the user root; first run: mooring user add root"
          : super.explain(refusal, cluster);
    }
  }

  @CommandLine.Command(
      name = "disable",
      description = "Turns authentication off. Users and roles stay, but every client may do all.")
  static final class Disable extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().disable());
      print(invocation, "authentication is off", JsonObject.of("enabled", false));
      return 0;
    }
  }

  @CommandLine.Command(name = "status", description = "Tells whether authentication is on.")
  static final class Status extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      boolean on = await(cluster.client().auth().isEnabled());
      print(invocation, "authentication is " + (on ? "on" : "off"), JsonObject.of("enabled", on));
      return 0;
    }
  }
}
