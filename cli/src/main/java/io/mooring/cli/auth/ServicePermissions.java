package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;
import static io.mooring.client.Permission.Access.READ;
import static io.mooring.client.Permission.Access.READ_WRITE;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.catalogue.ServiceName;
import io.mooring.cli.command.Namespaces;
import io.mooring.client.Auth;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The permissions of a service role. Every prefix ends with a delimiter, so that the role of {@code
 * pay} covers nothing of {@code payroll}.
 *
 * <p>Spring Cloud Consul registers an application under <em>aliases</em>: {@code pay_api} becomes
 * {@code pay-api}, and its management port {@code pay-api-management}. An alias such as {@code
 * user-management} can also be a real neighbor, so a role covers an alias only while no other
 * service role in the namespace has that name or alias; see also {@link RunningNeighbors}.
 *
 * @param callees the services that it calls; {@link #ALL} stands for a namespace's services
 */
record ServicePermissions(ServiceName service, List<ServiceName> callees) {

  /** The callee name that matches every service. */
  static final String ALL = "*";

  private static final String CONSUL_CONFIG = "/consul/kv/config/";

  /** Spring's configuration directories, for the starter and for Spring Cloud Consul. */
  private static final List<String> CONFIG_DIRECTORIES = List.of("/config/", CONSUL_CONFIG);

  /** The files that Spring Cloud Consul reads with {@code format=FILES}. */
  private static final List<String> CONFIG_FILES = List.of(".yml", ".yaml", ".properties");

  /** The configuration that every Spring application reads. */
  private static final String SHARED_CONFIG = "application";

  static final String MANAGEMENT_SUFFIX = "-management";

  /** Consul's own convention for leader election is {@code service/NAME/leader}. */
  private static final List<String> LOCK_DIRECTORIES =
      List.of("/locks/", "/elections/", "/consul/kv/locks/", "/consul/kv/service/");

  /**
   * Returns the role's permissions by key range.
   *
   * @param roles the names of the cluster's roles
   */
  Map<KeyRange, Permission> byRange(List<String> roles) {
    NamespaceKeys keys = service.namespace().keys();
    List<Permission> all = new ArrayList<>();
    callees.forEach(callee -> all.addAll(toCall(callee, roles)));
    for (String application : List.of(SHARED_CONFIG, service.name())) {
      for (String directory : CONFIG_DIRECTORIES) {
        String start = keys.root() + directory + application;
        all.add(Permission.of(READ, KeyRange.prefix(start + "/")));
        all.add(Permission.of(READ, KeyRange.prefix(start + ","))); // its profiles
      }
      for (String extension : CONFIG_FILES) {
        String file = keys.root() + CONSUL_CONFIG + application + extension;
        all.add(Permission.of(READ, KeyRange.key(file)));
      }
    }
    // These come last, to replace the read permissions of a service that calls itself.
    namesOf(service.name())
        .filter(name -> belongsTo(service, name, roles))
        .forEach(name -> all.addAll(toRegister(name)));
    Stream.concat(Stream.of(keys.clients()), LOCK_DIRECTORIES.stream().map(keys.root()::concat))
        .forEach(directory -> all.add(on(READ_WRITE, directory, service.name())));
    Map<KeyRange, Permission> byRange = new LinkedHashMap<>();
    all.forEach(permission -> byRange.put(permission.keys(), permission));
    return byRange;
  }

  /** Returns the aliases that the role would cover if the service had no neighbors. */
  Stream<ServiceName> aliases() {
    Stream<ServiceName> own =
        namesOf(service.name()).skip(1).map(name -> new ServiceName(service.namespace(), name));
    Stream<ServiceName> ofCallees =
        callees.stream()
            .filter(it -> !it.name().equals(ALL) && !it.name().equals(normalize(it.name())))
            .map(it -> new ServiceName(it.namespace(), normalize(it.name())));
    return Stream.concat(own, ofCallees).distinct();
  }

  /**
   * Revokes other roles' write access to aliases that are among this service's names. They keep
   * read access until their next update, because they may also call this service.
   *
   * @return a sentence about each change
   */
  List<String> reclaimAliases(Auth auth, List<String> roles) {
    List<String> changes = new ArrayList<>();
    for (String neighbor : neighborsOf(service, roles).toList()) {
      String role = Namespaces.role(new ServiceName(service.namespace(), neighbor));
      for (String alias : namesOf(neighbor).toList()) {
        if (!alias.equals(neighbor)
            && namesOf(service.name()).anyMatch(alias::equals)
            && revokeWrites(auth, role, alias)) {
          changes.add("role " + role + " can no longer register " + alias);
        }
      }
    }
    return changes;
  }

  private boolean revokeWrites(Auth auth, String role, String alias) {
    List<Permission> held =
        await(auth.permissionsOf(role)).stream().filter(toRegister(alias)::contains).toList();
    held.forEach(it -> await(auth.grantPermission(role, Permission.of(READ, it.keys()))));
    return !held.isEmpty();
  }

  private static List<Permission> toCall(ServiceName callee, List<String> roles) {
    List<String> directories = instanceDirectories(callee.namespace().keys());
    if (callee.name().equals(ALL)) {
      return directories.stream().map(it -> Permission.of(READ, KeyRange.prefix(it))).toList();
    }
    return Stream.of(callee.name(), normalize(callee.name()))
        .filter(name -> belongsTo(callee, name, roles))
        .flatMap(name -> directories.stream().map(directory -> on(READ, directory, name)))
        .toList();
  }

  private List<Permission> toRegister(String name) {
    NamespaceKeys keys = service.namespace().keys();
    return Stream.concat(instanceDirectories(keys).stream(), Stream.of(keys.alive()))
        .map(directory -> on(READ_WRITE, directory, name))
        .toList();
  }

  private static List<String> instanceDirectories(NamespaceKeys keys) {
    return List.of(keys.serving(), keys.standby(), keys.overrides());
  }

  private static Permission on(Permission.Access access, String directory, String name) {
    return Permission.of(access, KeyRange.prefix(NamespaceKeys.prefix(directory, name)));
  }

  /** Returns a service's name, followed by its aliases. */
  private static Stream<String> namesOf(String name) {
    return Stream.of(name, normalize(name))
        .distinct()
        .flatMap(spelling -> Stream.of(spelling, spelling + MANAGEMENT_SUFFIX));
  }

  /** Matches Spring Cloud Consul's {@code ConsulAutoRegistration.normalizeForDns}. */
  private static String normalize(String name) {
    return name.replaceAll("[^\\p{L}\\p{Nd}]+", "-");
  }

  /** Returns whether one of a service's names is its own, or an alias that no neighbor has. */
  private static boolean belongsTo(ServiceName owner, String name, List<String> roles) {
    return name.equals(owner.name())
        || neighborsOf(owner, roles).flatMap(ServicePermissions::namesOf).noneMatch(name::equals);
  }

  /** Returns the other services in a service's namespace that have a role. */
  private static Stream<String> neighborsOf(ServiceName service, List<String> roles) {
    String prefix = Namespaces.serviceRolePrefix(service.namespace());
    return roles.stream()
        .filter(role -> role.startsWith(prefix))
        .map(role -> role.substring(prefix.length()))
        .filter(name -> ServiceName.isValidSegment(name) && !name.equals(service.name()));
  }
}
