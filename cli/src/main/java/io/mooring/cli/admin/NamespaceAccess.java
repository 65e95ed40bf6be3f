package io.mooring.cli.admin;

import static io.mooring.client.BlockingClient.await;

import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.Namespaces;
import io.mooring.client.Auth;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The roles and users that have access to a namespace.
 *
 * @param roles the namespace's own roles: those named after it, and those that can write to it and
 *     have no permission elsewhere. A custom role that only reads it may be another team's.
 * @param users the users who have only such roles
 * @param sharedUsers the users who also have another role
 * @param writers the other roles that can write to the namespace, except for root
 * @param readers the other roles that were granted read access to it in particular
 */
record NamespaceAccess(
    List<String> roles,
    List<String> users,
    List<String> sharedUsers,
    List<String> writers,
    List<String> readers) {

  private static final String ROOT = "root";

  static NamespaceAccess read(Auth auth, Namespace namespace) {
    KeyRange keys = Namespaces.keys(namespace);
    List<String> roles = new ArrayList<>();
    List<String> writers = new ArrayList<>();
    List<String> readers = new ArrayList<>();
    List<String> candidates = await(auth.roles()).stream().filter(it -> !it.equals(ROOT)).toList();
    Batches.call(candidates, auth::permissionsOf)
        .forEach((role, permissions) -> {
          boolean writes = permissions.stream().anyMatch(it -> writesTo(it, keys));
          long inside =
              permissions.stream().filter(it -> Namespaces.encloses(keys, it.keys())).count();
          if (namespace.name().equals(Namespaces.ofRole(role))
              || (writes && inside == permissions.size())) {
            roles.add(role);
          } else if (writes) {
            writers.add(role);
          } else if (inside > 0) {
            readers.add(role);
          }
        });

    List<String> users = new ArrayList<>();
    List<String> sharedUsers = new ArrayList<>();
    Batches.call(await(auth.users()), auth::rolesOf)
        .forEach((user, granted) -> {
          if (!Collections.disjoint(granted, roles)) {
            (roles.containsAll(granted) && !user.equals(ROOT) ? users : sharedUsers).add(user);
          }
        });
    return new NamespaceAccess(roles, users, sharedUsers, writers, readers);
  }

  private static boolean writesTo(Permission permission, KeyRange keys) {
    return permission.access() != Permission.Access.READ
        && Namespaces.overlap(permission.keys(), keys);
  }
}
