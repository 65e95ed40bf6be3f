package io.mooring.dialect;

import io.mooring.api.authpb.Permission;
import io.mooring.api.authpb.Role;
import io.mooring.catalogue.InstanceName;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.catalogue.store.Keys;
import io.mooring.machine.auth.Access;
import io.mooring.machine.auth.AuthTable;
import io.mooring.machine.auth.Authorizer;
import io.mooring.machine.auth.Caller;
import io.mooring.machine.mvcc.KeyRange;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** Which users may register which services, at one auth revision. Immutable. */
public final class Registrants {

  private final AuthTable auth;

  Registrants(AuthTable auth) {
    this.auth = auth;
  }

  /** Returns whether authentication is enabled. If not, anyone may register any service. */
  public boolean areRestricted() {
    return auth.enabled();
  }

  public long authRevision() {
    return auth.revision();
  }

  /** Returns the users who may write at least one instance key of the service, by any API. */
  public List<String> of(ServiceName service) {
    InstanceName any = new InstanceName(service, "");
    KeyRange serving = Keys.prefix(any.servingKey()).range();
    KeyRange standby = Keys.prefix(any.standbyKey()).range();
    return auth.userNames().stream()
        .filter(user ->
            Authorizer.mayWriteAny(auth, Caller.neverOutdated(user), serving)
                || Authorizer.mayWriteAny(auth, Caller.neverOutdated(user), standby))
        .toList();
  }

  /** Returns whether each of the users may write every instance of the service. */
  public boolean mayAllRegister(List<String> users, ServiceName service) {
    Access writing =
        Access.writing(Keys.prefix(new InstanceName(service, "").servingKey()).range());
    return users.stream()
        .allMatch(user -> Authorizer.check(auth, Caller.neverOutdated(user), writing) == null);
  }

  /** Returns the services that a write permission names, whether or not they have instances. */
  public Set<String> servicesWithRoles(Namespace namespace) {
    String directory = namespace.keys().serving();
    return auth.roleNames().stream()
        .map(auth::role)
        .filter(Objects::nonNull)
        .map(Role::getKeyPermissionList)
        .flatMap(List::stream)
        .filter(permission -> permission.getPermType() != Permission.Type.READ)
        .map(permission -> permission.getKey().toStringUtf8())
        .filter(key -> key.startsWith(directory))
        .map(key -> key.substring(directory.length()).split("/", 2)[0])
        .collect(Collectors.toSet());
  }
}
