package io.mooring.cli.command;

import static io.mooring.client.BlockingClient.await;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.base.StartupException;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.client.Auth;
import io.mooring.client.Get;
import io.mooring.client.KeyRange;
import io.mooring.client.MooringException;
import io.mooring.client.Permission;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.quota.QuotaScope;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells a mistyped namespace from an empty one. Nothing declares a namespace: it exists while it
 * has a key, a quota, a role created by {@code auth namespace} or {@code auth service}, or a write
 * permission in any other role. The default namespace always exists. All methods that take a
 * cluster block.
 */
public final class Namespaces {

  private static final Pattern ROLE =
      Pattern.compile("namespace(?:-reader)?:([^/]+)|service:([^/]+)/[^/]+");

  /** Such a role names its own namespace. Its callees' namespaces may be mistyped. */
  private static final String BUILT_ROLE = "(namespace(-reader)?|service):.*";

  private Namespaces() {}

  /** Returns the name of the role that {@code auth namespace} creates. */
  public static String role(Namespace namespace, boolean readOnly) {
    return (readOnly ? "namespace-reader:" : "namespace:") + namespace;
  }

  /** Returns the name of the role that {@code auth service} creates. */
  public static String role(ServiceName service) {
    return serviceRolePrefix(service.namespace()) + service.name();
  }

  /** Returns the text that precedes a service's name in the name of its role. */
  public static String serviceRolePrefix(Namespace namespace) {
    return "service:" + (namespace.isDefault() ? "" : namespace + "/");
  }

  /** Returns the namespace in the name of such a role, or null if it names none. */
  public static @Nullable String ofRole(String role) {
    Matcher matcher = ROLE.matcher(role);
    return matcher.matches()
        ? Objects.requireNonNullElse(matcher.group(1), matcher.group(2))
        : null;
  }

  /** Returns all keys of a namespace other than the default one. */
  public static KeyRange keys(Namespace namespace) {
    return KeyRange.prefix(namespace.root() + "/");
  }

  /** Returns whether a range starts in a prefix, and stops before the first key after it. */
  public static boolean encloses(KeyRange prefix, KeyRange range) {
    return prefix.contains(range.start()) && !range.contains(prefix.end());
  }

  /** Returns whether two ranges have a key in common. */
  public static boolean overlap(KeyRange a, KeyRange b) {
    return a.contains(b.start()) || b.contains(a.start());
  }

  /**
   * Explains an empty result: prints an error if the namespace does not exist, or if the user may
   * read none of it. Returns whether it did.
   */
  public static boolean reportUnavailable(
      RemoteCluster cluster, Namespace namespace, Invocation invocation) {
    KeyRange keys =
        namespace.isDefault() ? KeyRange.prefix(namespace.keys().serving()) : keys(namespace);
    try {
      if (isForbidden(cluster, keys)) {
        throw new StartupException(
            "permission denied: this user may not read namespace " + namespace);
      }
    } catch (MooringException e) {
      return false; // without a leader, the empty result is all that is known
    }
    return reportUnknown(cluster, namespace, invocation);
  }

  private static boolean isForbidden(RemoteCluster cluster, KeyRange keys) {
    try {
      var _ = hasKeys(cluster, keys);
      return false;
    } catch (MooringException e) {
      rethrowUnlessDenied(e);
      return ownPermissions(cluster)
          .noneMatch(it -> it.access() != Permission.Access.WRITE && overlap(it.keys(), keys));
    }
  }

  /** Prints an error if the namespace does not exist, and returns whether it did. */
  public static boolean reportUnknown(
      RemoteCluster cluster, Namespace namespace, Invocation invocation) {
    String hint = hintIfUnknown(cluster, namespace, name -> true);
    if (hint != null) {
      invocation.printError("no such namespace: " + namespace + hint);
    }
    return hint != null;
  }

  /**
   * Warns if a command refers to a namespace that does not exist, and returns whether it did.
   *
   * @param written the role or quota key that the command writes. It does not count, or a mistyped
   *     name would be reported by only the first run of a script.
   */
  public static boolean warnIfUnknown(
      RemoteCluster cluster, Namespace namespace, String written, Invocation invocation) {
    String hint = hintIfUnknown(cluster, namespace, name -> !name.equals(written));
    if (hint != null) {
      invocation.printError("warning: namespace " + namespace + " does not exist" + hint);
    }
    return hint != null;
  }

  /** Returns null if the namespace exists or may exist, and otherwise the suffix for a message. */
  private static @Nullable String hintIfUnknown(
      RemoteCluster cluster, Namespace namespace, Predicate<String> counts) {
    try {
      if (namespace.isDefault() || hasKeys(cluster, keys(namespace))) {
        return null;
      }
      Auth auth = cluster.client().auth();
      List<String> roles = await(auth.roles());
      List<String> known =
          roles.stream()
              .filter(counts)
              .flatMap(role -> Stream.ofNullable(ofRole(role)))
              .filter(NamespaceKeys::isValidName)
              .toList();
      String quota = QuotaScope.ofNamespace(namespace.name()).key();
      boolean exists =
          known.contains(namespace.name())
              || (counts.test(quota) && hasKeys(cluster, KeyRange.key(quota)))
              || roles.stream()
                  .filter(role -> counts.test(role) && !role.matches(BUILT_ROLE))
                  .flatMap(role -> await(auth.permissionsOf(role)).stream())
                  .filter(it -> it.access() != Permission.Access.READ)
                  .anyMatch(it -> encloses(keys(namespace), it.keys()));
      return exists ? null : Hints.choices(namespace.name(), known);
    } catch (MooringException e) {
      return null; // only root can tell, and only with a leader
    }
  }

  /** Returns whether a range contains a key, without requiring a quorum. */
  public static boolean hasKeys(RemoteCluster cluster, KeyRange keys) {
    Get first = Get.of(keys).keysOnly().limit(1).serializable();
    return !cluster.client().blocking().execute(first).keyValues().isEmpty();
  }

  /** Returns the permissions of the user who runs the command. */
  public static Stream<Permission> ownPermissions(RemoteCluster cluster) {
    return ownRoles(cluster).stream()
        .flatMap(role -> await(cluster.client().auth().permissionsOf(role)).stream());
  }

  private static List<String> ownRoles(RemoteCluster cluster) {
    var credentials = cluster.authenticateRequest();
    var tls = cluster.tls();
    String user =
        credentials != null ? credentials.getName() : tls != null ? tls.certificateUser() : null;
    return user == null ? List.of() : await(cluster.client().auth().rolesOf(user));
  }

  private static void rethrowUnlessDenied(MooringException failure) {
    if (failure.reason() != MooringException.Reason.PERMISSION_DENIED) {
      throw failure;
    }
  }
}
