package io.mooring.cli.auth;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring auth namespace} command. It also works with etcd. */
@CommandLine.Command(
    name = "namespace",
    description = {
      "Create a role for the services and configuration of one namespace.",
      "",
      "Prints only what it changes. Run it again to grant the role to more users."
    })
final class NamespaceRoleCommand extends AdminCommand {

  private static final String CONSUL_KV = "/consul/kv/";

  @Parameters(index = "0", paramLabel = "NAME", description = "Namespace name, such as test")
  private String name = "";

  @Option(names = "--read-only", order = 1, description = "Allow only service discovery and reads")
  private boolean readOnly;

  @Option(
      names = "--grant",
      order = 2,
      paramLabel = "USER",
      description = "Grant the role to this user (repeatable)")
  private List<String> users = new ArrayList<>();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    Namespace namespace = OptionValues.namespace(name);
    String role = Namespaces.role(namespace, readOnly);
    Permission.Access access = readOnly ? Permission.Access.READ : Permission.Access.READ_WRITE;
    List<String> prefixes =
        namespace.isDefault()
            ? List.of(
                namespace.keys().serving(),
                NamespaceKeys.RESERVED,
                namespace.keys().config(),
                namespace.keys().clients(),
                CONSUL_KV)
            : List.of(namespace.root() + "/");
    RoleUpdate update =
        new RoleUpdate(cluster.client().auth(), role, users, invocation, isJsonOutput());
    update.grant(prefixes.stream().map(it -> Permission.of(access, KeyRange.prefix(it))).toList());
    update.finish();
    return 0;
  }
}
