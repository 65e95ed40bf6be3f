package io.mooring.cli.auth;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.ConnectionOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.client.Auth;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring auth namespace} command. It also works with etcd. */
@CommandLine.Command(
    name = "namespace",
    description = {
      "Create a role for the services and configuration of one namespace.",
      "",
      "The command is idempotent. Run it again to grant the role to more users."
    })
final class NamespaceRoleCommand implements Command {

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

  @Mixin private ConnectionOptions options = new ConnectionOptions();

  @Override
  public int run(Invocation invocation) {
    Namespace namespace = OptionValues.namespace(name);
    String role = (readOnly ? "namespace-reader:" : "namespace:") + name;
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
    try (RemoteCluster cluster = options.open(invocation)) {
      Auth auth = cluster.client().auth();
      if (!cluster.await(auth.roles()).contains(role)) {
        cluster.await(auth.addRole(role));
      }
      for (String prefix : prefixes) {
        cluster.await(auth.grantPermission(role, Permission.of(access, KeyRange.prefix(prefix))));
      }
      users.forEach(user -> cluster.await(auth.grantRole(user, role)));
    }
    invocation
        .out()
        .println(
            "role "
                + role
                + " can read"
                + (readOnly ? " " : " and write ")
                + String.join(", ", prefixes));
    return 0;
  }
}
