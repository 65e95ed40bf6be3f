package io.mooring.registry.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.base.Limits;
import io.mooring.catalogue.ServiceName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xbill.DNS.Type;

/** A name never answers with the address of another service. */
class LabelOwnersTest {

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
  void aLabelWaitsForItsServiceThoughNobodyHasAskedForIt() {
    register("other", 9);
    assertThat(addresses("other")).hasSize(1);
    register("api", 1);
    leave("api");
    register("订单-api", 2);
    assertThat(addresses("api")).isEmpty();
    assertThat(addresses(DnsLabels.withChecksum("订单-api"))).containsExactly("10.0.0.2");
    register("api", 3);
    assertThat(addresses("api")).containsExactly("10.0.0.3");
  }

  @Test
  void aLabelThatHasBeenAnsweredStaysWithItsService() {
    register("user.rpc", 1);
    assertThat(addresses("user-rpc")).containsExactly("10.0.0.1");
    assertThat(dns.meter.collisions()).isZero();
    register("User_RPC", 2);
    register("user-rpc", 3);
    assertThat(addresses("user-rpc")).containsExactly("10.0.0.1");
    assertThat(dns.meter.collisions()).isOne();
    assertThat(dns.zone.nameOf(ServiceName.of("user.rpc"))).hasValue("user-rpc.service.mooring");
    String second = DnsLabels.withChecksum("user-rpc");
    assertThat(dns.zone.nameOf(ServiceName.of("user-rpc"))).hasValue(second + ".service.mooring");
    assertThat(addresses(second)).containsExactly("10.0.0.3");
    leave("user.rpc");
    leave("User_RPC");
    assertThat(addresses("user-rpc")).isEmpty();
    assertThat(dns.meter.collisions()).isZero();
  }

  @Test
  void beforeItsFirstAnswerALabelGoesToTheServiceOfThatNameOrToNone() {
    register("user.rpc", 1);
    register("User_RPC", 2);
    assertThat(addresses("user-rpc")).isEmpty();
    leave("user.rpc");
    assertThat(addresses("user-rpc")).as("another member may have answered it").isEmpty();
    register("user-rpc", 3);
    assertThat(addresses("user-rpc")).containsExactly("10.0.0.3");
  }

  @Test
  void aLabelWithAChecksumIsNotTakenByAServiceOfThatName() {
    register("user.rpc", 1);
    register("user-rpc-6b258a4a", 2);
    assertThat(addresses("user-rpc-6b258a4a")).containsExactly("10.0.0.1");
    leave("user.rpc");
    assertThat(addresses("user-rpc-6b258a4a")).isEmpty();
  }

  @Test
  void theServicesThatLeftFirstLoseTheirLabels() {
    LabelOwners owners = new LabelOwners(DnsFixture.unsavedLabels(), List.of("s0"), dns.meter);
    for (int i = 0; i < Limits.DNS_ABSENT_SERVICES + 2; i++) {
      owners.onServiceAdded(ServiceName.of("s" + i));
      owners.onServiceRemoved(ServiceName.of("s" + i));
    }
    owners.trim();
    Stream.of("S0", "S1", "S2").map(ServiceName::of).forEach(owners::onServiceAdded);
    assertThat(Stream.of("s0", "s1", "s2").map(owners::resolve))
        .containsExactly(null, ServiceName.of("S1"), null);
  }

  @Test
  void aDamagedLineOfTheFileCostsOnlyItsLabel(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("labels");
    try (LabelFile labels = new LabelFile(file, Files::write, "test-labels")) {
      new LabelOwners(labels, List.of(), dns.meter).onServiceAdded(ServiceName.of("api"));
    }
    Files.write(file, new byte[] {-1, ' ', 0}, StandardOpenOption.APPEND);
    try (LabelFile labels = new LabelFile(file, Files::write, "test-labels")) {
      LabelOwners owners = new LabelOwners(labels, List.of(), dns.meter);
      owners.onServiceAdded(ServiceName.of("API"));
      assertThat(owners.resolve("api")).isNull();
      owners.onServiceAdded(ServiceName.of("api"));
      assertThat(owners.resolve("api")).isEqualTo(ServiceName.of("api"));
    }
  }

  @Test
  void twoConfiguredOwnersOfOneLabelAreRefused() {
    assertThatThrownBy(
            () -> new LabelOwners(DnsFixture.unsavedLabels(), List.of("a.b", "a_b"), dns.meter))
        .hasMessage("dns-label-owners: two services map to the same label a-b");
  }
}
