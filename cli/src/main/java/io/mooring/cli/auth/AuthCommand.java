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

/** The {@code mooring auth} commands. */
@CommandLine.Command(
    name = "auth",
    description = "Enable or disable authentication, and inspect permissions.",
    subcommands = {
      AuthCommand.Enable.class,
      AuthCommand.Disable.class,
      AuthCommand.Status.class,
      WhoCanCommand.class,
      NamespaceRoleCommand.class,
      ServiceRoleCommand.class
    })
public final class AuthCommand {

  private static final String ROOT = "root";

  @CommandLine.Command(
      name = "enable",
      description = {
        "Enable authentication. All clients then need credentials.",
        "",
        "The root user must exist. It is granted the root role if necessary."
      })
  static final class Enable extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      Auth auth = cluster.client().auth();
      if (!await(auth.rolesOf(ROOT)).contains(ROOT)) {
        await(auth.grantRole(ROOT, ROOT));
      }
      await(auth.enable());
      print(invocation, "authentication is enabled", JsonObject.of("enabled", true));
      return 0;
    }

    @Override
    protected @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
      return rejection == EtcdError.USER_NOT_FOUND
          ? "authentication requires a root user; first run: mooring user add root"
          : super.explain(rejection, cluster);
    }
  }

  @CommandLine.Command(
      name = "disable",
      description =
          "Disable authentication. Users and roles are kept, but all clients get full access.")
  static final class Disable extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      await(cluster.client().auth().disable());
      print(invocation, "authentication is disabled", JsonObject.of("enabled", false));
      return 0;
    }
  }

  @CommandLine.Command(name = "status", description = "Show whether authentication is enabled.")
  static final class Status extends AdminCommand {

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      boolean enabled = await(cluster.client().auth().isEnabled());
      print(
          invocation,
          "authentication is " + (enabled ? "enabled" : "disabled"),
          JsonObject.of("enabled", enabled));
      return 0;
    }
  }
}
