package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.SafeText;
import io.mooring.client.KeyRange;
import io.mooring.config.Suggestions;
import io.mooring.member.bootstrap.RemoteCluster;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds mistyped names in the arguments of {@code auth service}. A callee exists if it has a
 * service role or an instance. An unknown name is only a warning, because it may be set up later.
 */
final class ServiceNameCheck {

  private ServiceNameCheck() {}

  /** Warns about each namespace that does not exist, and each unknown callee in the others. */
  static void warn(
      RemoteCluster cluster,
      ServiceName service,
      List<ServiceName> callees,
      Invocation invocation) {
    List<String> roles = await(cluster.client().auth().roles());
    List<Namespace> namespaces =
        Stream.concat(Stream.of(service), callees.stream())
            .map(ServiceName::namespace)
            .distinct()
            .toList();
    for (Namespace namespace : namespaces) {
      if (!Namespaces.warnIfUnknown(cluster, namespace, Namespaces.role(service), invocation)) {
        callees.stream()
            .distinct()
            .filter(it -> it.namespace().equals(namespace))
            .filter(it -> !it.equals(service) && !it.name().equals(ServicePermissions.ALL))
            .filter(it -> !roles.contains(Namespaces.role(it)) && !hasInstances(cluster, it))
            .forEach(it -> invocation.printError(warning(it, roles)));
      }
    }
  }

  private static boolean hasInstances(RemoteCluster cluster, ServiceName service) {
    NamespaceKeys keys = service.namespace().keys();
    return Stream.of(keys.serving(), keys.standby())
        .map(directory -> KeyRange.prefix(NamespaceKeys.prefix(directory, service.name())))
        .anyMatch(range -> Namespaces.hasKeys(cluster, range));
  }

  private static String warning(ServiceName callee, List<String> roles) {
    String prefix = Namespaces.serviceRolePrefix(callee.namespace());
    List<String> known =
        roles.stream()
            .filter(role -> role.startsWith(prefix))
            .map(role -> role.substring(prefix.length()))
            .toList();
    return "warning: service %s has no role or instance in namespace %s%s"
        .formatted(
            SafeText.of(callee.name()),
            callee.namespace(),
            Suggestions.hint(callee.name(), known, ""));
  }
}
