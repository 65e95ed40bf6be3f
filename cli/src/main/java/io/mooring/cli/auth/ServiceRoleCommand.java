package io.mooring.cli.auth;

import static io.mooring.client.Permission.Access.READ;
import static io.mooring.client.Permission.Access.READ_WRITE;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.cli.command.AdminCommand;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.UsageException;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.ArrayList;
import java.util.LinkedHashMap;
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

  /** Spring's configuration directories, for the starter and for Spring Cloud Consul. */
  private static final List<String> CONFIG_DIRECTORIES = List.of("/config/", "/consul/kv/config/");

  /** The configuration that every Spring application reads. */
  private static final String SHARED_CONFIG = "application";

  /** Consul's own convention for leader election is {@code service/NAME/leader}. */
  private static final List<String> LOCK_DIRECTORIES =
      List.of("/locks/", "/elections/", "/consul/kv/locks/", "/consul/kv/service/");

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
          "Comma-separated services that it calls, each as NAME or NAMESPACE/NAME (repeatable)")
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
    Map<KeyRange, Permission> permissions = permissions();
    ServiceName service = new ServiceName(namespace.get(), name);
    String role = Namespaces.role(service);
    RoleUpdate update =
        new RoleUpdate(cluster.client().auth(), role, users, invocation, isJsonOutput());
    ServiceNameCheck.warn(cluster, service, callees(), invocation);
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

  /** Validates the arguments, and returns the role's permissions by key range. */
  private Map<KeyRange, Permission> permissions() {
    checkServiceName("NAME", name);
    NamespaceKeys keys = namespace.get().keys();
    Map<KeyRange, Permission> permissions = new LinkedHashMap<>();
    for (ServiceName callee : callees()) {
      for (String directory : instanceDirectories(callee.namespace().keys())) {
        put(permissions, READ, NamespaceKeys.prefix(directory, callee.name()));
      }
    }
    for (String directory : CONFIG_DIRECTORIES) {
      for (String application : List.of(SHARED_CONFIG, name)) {
        put(permissions, READ, keys.root() + directory + application + "/");
        put(permissions, READ, keys.root() + directory + application + ","); // its profiles
      }
    }
    // These come last, to replace the read permissions of a service that calls itself.
    List<String> owned = new ArrayList<>(instanceDirectories(keys));
    owned.addAll(List.of(keys.alive(), keys.clients()));
    LOCK_DIRECTORIES.forEach(directory -> owned.add(keys.root() + directory));
    owned.forEach(directory -> put(permissions, READ_WRITE, NamespaceKeys.prefix(directory, name)));
    return permissions;
  }

  private static List<String> instanceDirectories(NamespaceKeys keys) {
    return List.of(keys.serving(), keys.standby(), keys.overrides());
  }

  private static void put(
      Map<KeyRange, Permission> permissions, Permission.Access access, String prefix) {
    KeyRange range = KeyRange.prefix(prefix);
    permissions.put(range, Permission.of(access, range));
  }

  private ServiceName parseCallee(String text) {
    int slash = text.indexOf('/');
    Namespace calleeNamespace =
        slash < 0 ? namespace.get() : OptionValues.namespace(text.substring(0, slash));
    String callee = text.substring(slash + 1);
    checkServiceName("calls", callee);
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
