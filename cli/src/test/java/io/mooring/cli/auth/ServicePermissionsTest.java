package io.mooring.cli.auth;

import static io.mooring.client.Permission.Access.READ;
import static io.mooring.client.Permission.Access.READ_WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.client.Permission;
import java.util.List;
import org.junit.jupiter.api.Test;

class ServicePermissionsTest {

  private static final Namespace SHOP = Namespace.of("shop");

  /** Returns the directories under any {@code /services/} on which a role has exactly an access. */
  private static List<String> directories(
      Permission.Access access, ServicePermissions permissions, String... roles) {
    return permissions.byRange(List.of(roles)).values().stream()
        .filter(it -> it.access() == access)
        .map(it -> it.keys().start().toString())
        .filter(start -> start.contains("/services/"))
        .toList();
  }

  private static List<String> registers(String name, String... roles) {
    var permissions = new ServicePermissions(ServiceName.of(name), List.of());
    return directories(READ_WRITE, permissions, roles).stream()
        .map(directory -> directory.split("/", -1)[2])
        .toList();
  }

  @Test
  void aRoleCoversTheNamesThatSpringCloudConsulRegisters() {
    assertThat(registers("pay", "service:pay")).containsExactly("pay", "pay-management");
    assertThat(registers("Pay_.api"))
        .containsExactly("Pay_.api", "Pay_.api-management", "Pay-api", "Pay-api-management");
  }

  @Test
  void aRoleCoversNoAliasThatANeighborHas() {
    assertThat(registers("user", "service:user-management")).containsExactly("user");
    assertThat(registers("user", "service:user_management")).containsExactly("user");
    assertThat(registers("a_b", "service:a.b")).containsExactly("a_b", "a_b-management");
    assertThat(registers("user-management", "service:user")).contains("user-management");
    assertThat(registers("user", "service:shop/user-management", "user-management"))
        .containsExactly("user", "user-management");
  }

  @Test
  void aCalleeIsReadUnderItsRegisteredName() {
    var caller = new ServicePermissions(ServiceName.of("a"), List.of(new ServiceName(SHOP, "b_c")));
    assertThat(directories(READ, caller, "service:shop/b_c"))
        .containsExactly("/namespaces/shop/services/b_c/", "/namespaces/shop/services/b-c/");
    assertThat(directories(READ, caller, "service:shop/b-c"))
        .containsExactly("/namespaces/shop/services/b_c/");
  }
}
