package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Auth;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import io.mooring.client.internal.ServiceReference;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring auth service} command. It also works with etcd. */
@CommandLine.Command(
    name = "service",
    description = {
      "Create a least-privilege role for one service.",
      "",
      "The role can register instances of NAME, discover the services that it calls, read its own"
          + " and the shared configuration, and use the locks under /locks/NAME/. Running the"
          + " command again replaces the role's permissions, and its users keep the role."
          + " Prints only what it changes."
    })
final class ServiceRoleCommand extends AdminCommand {

  @Parameters(
      index = "0",
      paramLabel = "NAME",
      description = "Service name, such as pay; use lowercase for a Eureka application")
  private String name = "";

  @Option(
      names = "--calls",
      order = 1,
      paramLabel = "SERVICES",
      description =
          "Comma-separated services that it calls, each as NAME or NAMESPACE/NAME; the name *"
              + " matches every service in the namespace (repeatable)")
  private List<String> calls = new ArrayList<>();

  @Option(
      names = "--grant",
      order = 2,
      paramLabel = "USER",
      description = "Grant the role to this user (repeatable)")
  private List<String> users = new ArrayList<>();

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    checkServiceName("NAME", name);
    ServiceName service = new ServiceName(namespace.get(), name);
    List<ServiceName> callees = callees();
    ServicePermissions wanted = new ServicePermissions(service, callees);
    Auth auth = cluster.client().auth();
    RoleUpdate update =
        new RoleUpdate(auth, Namespaces.role(service), users, invocation, isJsonOutput());
    ServiceNameCheck.warn(cluster, service, callees, invocation);
    List<String> roles = await(auth.roles());
    List<String> neighbors = new ArrayList<>(roles);
    for (ServiceName alias : wanted.aliases().toList()) {
      if (!roles.contains(Namespaces.role(alias)) && RunningNeighbors.isNeighbor(cluster, alias)) {
        neighbors.add(Namespaces.role(alias));
        invocation.printError(
            ("warning: the role omits the alias %s, because a running service has that name; give"
                    + " that service its own role")
                .formatted(SafeText.of(alias.name())));
      }
    }
    Map<KeyRange, Permission> permissions = wanted.byRange(neighbors);
    wanted.reclaimAliases(auth, roles).forEach(it -> invocation.err().println(SafeText.of(it)));
    update.grant(permissions.values());
    update.retain(permissions.keySet());
    update.finish();
    return 0;
  }

  private List<ServiceName> callees() {
    return calls.stream()
        .flatMap(list -> Stream.of(list.split(",", -1)))
        .map(text -> parseCallee(text.strip()))
        .toList();
  }

  private ServiceName parseCallee(String text) {
    if (ServiceReference.isQualified(text)) {
      throw UsageException.invalid(
          "calls", text, "must be NAME or NAMESPACE/NAME, not the host name that callers use");
    }
    int slash = text.indexOf('/');
    Namespace calleeNamespace =
        slash < 0 ? namespace.get() : OptionValues.namespace(text.substring(0, slash));
    String callee = text.substring(slash + 1);
    if (!callee.equals(ServicePermissions.ALL)) {
      checkServiceName("calls", callee);
    }
    return new ServiceName(calleeNamespace, callee);
  }

  /** Rejects commas too, because {@code /config/pay,eu/} is a profile of the service pay. */
  private static void checkServiceName(String argument, String text) {
    if (!ServiceName.isValidSegment(text) || text.contains(",") || text.contains("*")) {
      throw UsageException.invalid(
          argument,
          text,
          "must be a service name, without slashes, commas, wildcards or control characters");
    }
    OptionValues.checkName("the service name", text);
  }
}
