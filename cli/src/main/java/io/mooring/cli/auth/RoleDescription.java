package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;

import io.mooring.cli.command.SafeText;
import io.mooring.client.Auth;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.List;

/** Describes a role and its permissions in the terms used to grant them. */
record RoleDescription(String role, List<Permission> permissions) {

  private static final String ROOT = "root";

  /**
   * Reads a role's permissions. The root role always has full access: it can be granted without
   * having been created, and its stored permissions are ignored.
   */
  static RoleDescription read(Auth auth, String role) {
    return new RoleDescription(
        role,
        role.equals(ROOT)
            ? List.of(Permission.of(Permission.Access.READ_WRITE, KeyRange.all()))
            : await(auth.permissionsOf(role)));
  }

  String text() {
    StringBuilder text = new StringBuilder("role " + SafeText.of(role) + " has");
    text.append(permissions.isEmpty() ? " no permissions" : ":");
    permissions.forEach(permission -> text.append("\n  ").append(describe(permission)));
    return text.toString();
  }

  JsonObject json() {
    JsonArray list = new JsonArray();
    for (Permission permission : permissions) {
      JsonObject object = JsonObject.of("type", accessName(permission.access()));
      SafeText.put(object, "key", permission.keys().start());
      SafeText.put(object, "range_end", permission.keys().end());
      list.add(object);
    }
    return JsonObject.of("role", role, "permissions", list);
  }

  static String describe(Permission permission) {
    return accessName(permission.access()) + " on " + describe(permission.keys());
  }

  static String describe(KeyRange keys) {
    String start = SafeText.of(keys.start().toArray());
    if (keys.equals(KeyRange.all())) {
      return "all keys";
    }
    if (keys.end().size() == 0) {
      return "key " + start;
    }
    if (keys.equals(KeyRange.from(keys.start()))) {
      return "all keys from " + start;
    }
    return keys.start().size() > 0 && keys.equals(KeyRange.prefix(keys.start()))
        ? "prefix " + start
        : "keys from " + start + " up to but excluding " + SafeText.of(keys.end().toArray());
  }

  static String accessName(Permission.Access access) {
    return switch (access) {
      case READ -> "read";
      case WRITE -> "write";
      case READ_WRITE -> "readwrite";
    };
  }
}
