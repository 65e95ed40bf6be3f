package io.mooring.cli.registry;

import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.SafeText;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The command {@code mooring deregister}. */
@CommandLine.Command(
    name = "deregister",
    description = {
      "Removes an instance that was added with register.",
      "",
      "The exit code is 3 if there is no such instance."
    })
public final class DeregisterCommand extends ClientCommand {

  @Parameters(index = "0", paramLabel = "NAME", description = "the service")
  private String name = "";

  @Parameters(index = "1", paramLabel = "ID", description = "as mooring services shows it")
  private String id = "";

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    JsonObject answer =
        CatalogueHttp.post(
            cluster,
            "deregister",
            JsonObject.of("namespace", namespace.get().name(), "service", name, "id", id),
            timeout(CatalogueHttp.QUORUM_TIMEOUT));
    if (!answer.getBoolean("deleted")) {
      invocation.err().println("mooring: no such instance: " + SafeText.of(name + " " + id));
      return NOT_FOUND;
    }
    invocation.out().println(json() ? SafeText.json(answer) : "OK");
    return 0;
  }
}
