package io.mooring.cli.auth;

import static io.mooring.client.BlockingClient.await;

import io.mooring.base.StartupException;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.client.Auth;
import io.mooring.client.KeyRange;
import io.mooring.client.Permission;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Brings a role up to date, and prints each change once it is made. Only the differences are
 * written, so running instances never lose a permission that stays, and a rerun changes nothing.
 */
final class RoleUpdate {

  private final Auth auth;
  private final String role;
  private final List<String> users;
  private final Invocation invocation;
  private final boolean json;
  private boolean changed;

  /**
   * Prepares an update, or throws if a user does not exist.
   *
   * @param users the users who must have the role, in addition to those who already do
   */
  RoleUpdate(Auth auth, String role, List<String> users, Invocation invocation, boolean json) {
    this.auth = auth;
    this.role = role;
    this.users = users;
    this.invocation = invocation;
    this.json = json;
    List<String> existing = await(auth.users());
    for (String user : users) {
      if (!existing.contains(user)) {
        throw new StartupException(
            "user " + SafeText.of(user) + " does not exist; create it with: mooring user add");
      }
    }
  }

  /** Creates the role if necessary, and grants the permissions that it is missing. */
  void grant(Collection<Permission> permissions) {
    if (!await(auth.roles()).contains(role)) {
      await(auth.addRole(role));
      reportRole("created");
    }
    List<Permission> previous = await(auth.permissionsOf(role));
    for (Permission permission : permissions) {
      if (!previous.contains(permission)) {
        await(auth.grantPermission(role, permission));
        reportRole("granted " + RoleDescription.describe(permission));
      }
    }
  }

  /** Revokes the role's permissions on all other ranges. */
  void retain(Set<KeyRange> ranges) {
    for (Permission permission : await(auth.permissionsOf(role))) {
      if (!ranges.contains(permission.keys())) {
        await(auth.revokePermission(role, permission.keys()));
        reportRole("no longer has a permission on " + RoleDescription.describe(permission.keys()));
      }
    }
  }

  /** Grants the role to the users. The JSON output is the resulting role, changed or not. */
  void finish() {
    for (String user : users) {
      if (!await(auth.rolesOf(user)).contains(role)) {
        await(auth.grantRole(user, role));
        report("user " + SafeText.of(user) + " granted role " + SafeText.of(role));
      }
    }
    if (json) {
      RoleDescription result = RoleDescription.read(auth, role);
      invocation.out().println(SafeText.json(result.json().put("changed", changed)));
    }
  }

  private void reportRole(String change) {
    report("role " + SafeText.of(role) + " " + change);
  }

  private void report(String change) {
    changed = true;
    if (!json) {
      invocation.out().println(change);
    }
  }
}
