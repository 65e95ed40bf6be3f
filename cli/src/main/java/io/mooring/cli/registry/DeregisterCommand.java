package io.mooring.cli.registry;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.SafeText;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code mooring deregister} command. */
@CommandLine.Command(
    name = "deregister",
    description = {
      "Remove an instance that was added with register.",
      "",
      "Exits with 3 if the instance does not exist."
    })
public final class DeregisterCommand extends ClientCommand {

  @Parameters(index = "0", paramLabel = "NAME", description = "Service name")
  private String name = "";

  @Parameters(
      index = "1",
      paramLabel = "ID",
      description = "Instance ID, as shown by mooring services")
  private String id = "";

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    JsonObject response =
        CatalogueHttp.post(
            cluster,
            "deregister",
            JsonObject.of("namespace", namespace.get().name(), "service", name, "id", id),
            timeout(CatalogueHttp.QUORUM_TIMEOUT));
    if (!response.getBoolean("deleted")) {
      if (!Namespaces.reportUnknown(cluster, namespace.get(), invocation)) {
        invocation.err().println("mooring: no such instance: " + SafeText.of(name + " " + id));
      }
      return NOT_FOUND;
    }
    invocation.out().println(isJsonOutput() ? SafeText.json(response) : "OK");
    return 0;
  }
}
