package io.mooring.registry.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.catalogue.ServiceName;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Type;

/** Which service a label resolves to when several names map to it. */
class LabelOwnersTest {

  private static final long OUTAGE_MS = 15 * 60_000;

  private final DnsFixture dns = new DnsFixture();

  private void register(String service, int host) {
    dns.register(service, "a", 1, "grpc://10.0.0." + host + ":1");
  }

  private void leave(String service) {
    dns.delete("/services/" + service + "/a");
  }

  private List<String> addresses(String label) {
    return dns.answers(label + ".service.mooring.", Type.A);
  }

  @Test
  void theOwnerDependsOnlyOnTheServicesThatExistNow() {
    register("user.rpc", 1);
    assertThat(addresses("user-rpc")).containsExactly("10.0.0.1");
    register("User_RPC", 2);
    assertThat(addresses("user-rpc")).as("a tie").isEmpty();
    register("user-rpc", 3);
    assertThat(addresses("user-rpc")).containsExactly("10.0.0.3");
    leave("user-rpc");
    leave("user.rpc");
    assertThat(addresses("user-rpc")).as("during its owner's outage").isEmpty();
    dns.nowMs = OUTAGE_MS;
    assertThat(addresses("user-rpc")).containsExactly("10.0.0.2");
  }

  @Test
  void aMemberThatJustStartedAgreesWithOneThatSawEveryChange() {
    List<String> names = List.of("a.b", "A_B", "a_b", "a-b", DnsLabels.withChecksum("a.b"));
    List<String> labels =
        names.stream().flatMap(name -> DnsLabels.allOf(ServiceName.of(name)).stream()).toList();
    Set<Integer> present = new HashSet<>();
    dns.nowMs = OUTAGE_MS; // the fixture has no departure log to tell a new member about outages
    // A Gray code visits every set of services, and changes one service at a time.
    for (int step = 1; step < 1 << names.size(); step++) {
      int changed = Integer.numberOfTrailingZeros(step);
      if (present.add(changed)) {
        register(names.get(changed), changed);
      } else {
        present.remove(changed);
        leave(names.get(changed));
      }
      DnsFixture started = new DnsFixture();
      present.forEach(i -> started.register(names.get(i), "a", 1, "grpc://10.0.0." + i + ":1"));
      for (String label : labels) {
        assertThat(addresses(label))
            .as("%s with %s", label, present)
            .isEqualTo(started.answers(label + ".service.mooring.", Type.A));
      }
      assertThat(dns.meter.collisions()).isEqualTo(started.meter.collisions());
    }
  }

  @Test
  void aServiceThatLosesItsLabelKeepsItsChecksumLabel() {
    register("user.rpc", 1);
    register("user-rpc", 2);
    assertThat(dns.zone.nameOf(ServiceName.of("user-rpc"))).hasValue("user-rpc.service.mooring");
    assertThat(dns.zone.nameOf(ServiceName.of("user.rpc")))
        .hasValue("user-rpc-6b258a4a.service.mooring");
    assertThat(dns.meter.collisions()).isOne();
    register("user-rpc-6b258a4a", 3);
    assertThat(addresses("user-rpc-6b258a4a")).containsExactly("10.0.0.1");
    leave("user.rpc");
    assertThat(addresses("user-rpc")).containsExactly("10.0.0.2");
    assertThat(dns.meter.collisions()).isZero();
  }

  @Test
  void twoConfiguredOwnersOfOneLabelAreRefused() {
    assertThatThrownBy(() -> new LabelOwners(List.of("a.b", "a_b"), dns.meter))
        .hasMessage("dns-label-owners: two services map to the same label a-b");
  }
}
