package io.mooring.registry.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.xbill.DNS.Rcode.NOERROR;
import static org.xbill.DNS.Rcode.NXDOMAIN;
import static org.xbill.DNS.Type.A;
import static org.xbill.DNS.Type.AAAA;
import static org.xbill.DNS.Type.ANY;
import static org.xbill.DNS.Type.SRV;

import io.mooring.base.Limits;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Type;

/** Which instances the names of a server in the region {@code us} resolve to. */
class RegionalZoneTest {

  private static final String PAY = "pay.service.mooring.";
  private static final String DRAIN = "{\"drain\":true}";

  private DnsFixture dns = inUs();

  private static DnsFixture inUs(String... prefixes) {
    return new DnsFixture(DnsFixture.settings(0, 0, "mooring", prefixes), "us", 1 << 30);
  }

  private static String value(String region, String tags, String url) {
    JsonObject metadata = JsonObject.of("region", region, "tags", tags);
    return JsonObject.of("endpoints", JsonArray.of(url), "metadata", metadata).encode();
  }

  private void register(String id, String region, String tags, String url) {
    dns.put("/services/pay/" + id, value(region, tags, url));
  }

  @ParameterizedTest
  @CsvSource({
    "pay.service, A, ''",
    "pay.service, ANY, ''",
    "pay.service, SRV, ''",
    "_pay._tcp.service, SRV, ''",
    "_http._tcp.pay.service, SRV, ''",
    "v1.pay.service, A, ''",
    "_pay._v1.service, SRV, ''",
    "pay.service.dc1, A, ''",
    "v1.pay.service.test.ns, A, /namespaces/test"
  })
  void aNameStaysLocalFailsOverAndReturns(String name, String typeName, String root) {
    int type = Type.value(typeName);
    String local = type == SRV ? "0 100 80 0a000201.addr.mooring." : "10.0.2.1";
    String remote = type == SRV ? "0 100 80 0a000101.addr.mooring." : "10.0.1.1";
    dns.put(root + "/services/pay/eu", value("eu", "v1", "http://10.0.1.1:80"));
    assertThat(dns.answers(name + ".mooring.", type)).containsExactly(remote);

    dns.put(root + "/services/pay/us", value("us", "v1", "http://10.0.2.1:80"));
    assertThat(dns.answers(name + ".mooring.", type)).containsExactly(local);
    assertThat(dns.answers(name + ".all-regions.mooring.", type))
        .containsExactlyInAnyOrder(local, remote);
    assertThat(dns.answers(name + ".mooring.", type)).containsExactly(local);

    dns.put(root + "/mooring/registry/control/pay/us", DRAIN);
    assertThat(dns.answers(name + ".mooring.", type)).containsExactly(remote);
    assertThat(dns.answers(name + ".all-regions.mooring.", type)).containsExactly(remote);

    dns.delete(root + "/mooring/registry/control/pay/us");
    assertThat(dns.answers(name + ".mooring.", type)).containsExactly(local);
  }

  @Test
  void anInstanceWithoutARegionIsLocalAndOneThatMovesAwayIsNot() {
    register("a", "", "", "http://10.0.0.1:80");
    register("b", "us", "", "http://10.0.2.1:80");
    assertThat(dns.answers(PAY, A)).containsExactlyInAnyOrder("10.0.0.1", "10.0.2.1");

    register("b", "eu", "", "http://10.0.2.1:80");
    assertThat(dns.answers(PAY, A)).containsExactly("10.0.0.1");
  }

  @Test
  void aTagOrSchemeThatIsOnlyUpElsewhereIsFound() {
    register("eu", "eu", "canary.v2", "grpc://10.0.1.1:90");
    register("us", "us", "v1", "http://10.0.2.1:80");
    dns.put("/mooring/registry/control/pay/drained", DRAIN);
    register("drained", "us", "canary.v2", "grpc://10.0.2.2:90");

    assertThat(dns.answers("canary.v2." + PAY, A)).containsExactly("10.0.1.1");
    assertThat(dns.answers("_grpc._tcp." + PAY, SRV))
        .containsExactly("0 100 90 0a000101.addr.mooring.");
    assertThat(dns.ask("v2." + PAY, A).getRcode()).isEqualTo(NOERROR);
    assertThat(dns.ask("v3." + PAY, A).getRcode()).isEqualTo(NXDOMAIN);
  }

  @Test
  void localInstancesWithoutTheRequestedKindOfRecordDoNotHideOthers() {
    register("eu", "eu", "", "http://10.0.1.1:80");
    register("us", "us", "", "http://pay.us.example:80");
    assertThat(dns.answers(PAY, A)).containsExactly("10.0.1.1");
    assertThat(dns.answers(PAY, SRV)).containsExactly("0 100 80 pay.us.example.");

    register("us", "us", "", "tcp://10.0.2.1");
    assertThat(dns.answers(PAY, A)).containsExactly("10.0.2.1");
    assertThat(dns.answers(PAY, SRV)).containsExactly("0 100 80 0a000101.addr.mooring.");
  }

  @Test
  void aDualStackClientGetsNoRemoteAddressOfTheOtherFamily() {
    register("eu", "eu", "", "http://10.0.1.1:80");
    register("us", "us", "", "http://[2001:db8::1]:80");

    assertThat(dns.answers(PAY, A)).isEmpty();
    assertThat(dns.answers(PAY, AAAA)).containsExactly("2001:db8:0:0:0:0:0:1");
    assertThat(dns.answers(PAY, ANY)).containsExactly("2001:db8:0:0:0:0:0:1");
  }

  @Test
  void aLocalInstanceThatIsNotExposedDoesNotCount() {
    dns = inUs("/services/");
    register("eu", "eu", "", "http://10.0.1.1:80");
    dns.put("/microservices/pay/us", value("us", "", "http://10.0.2.1:80"));

    assertThat(dns.answers(PAY, A)).containsExactly("10.0.1.1");
  }

  @Test
  void samplingALargeServiceLosesNoLocalInstance() {
    Map<String, String> values = new HashMap<>();
    for (int i = 0; i < Limits.DNS_INSTANCES; i++) {
      values.put(
          "/services/pay/eu" + i,
          value("eu", "", "http://10.1." + i / 256 + "." + i % 256 + ":80"));
    }
    dns.putAll(values);
    register("us1", "us", "v1", "http://10.0.2.1:80");
    register("us2", "us", "v1", "http://10.0.2.2:80");

    for (String name : List.of(PAY, "v1." + PAY)) {
      assertThat(dns.answers(name, A)).containsExactlyInAnyOrder("10.0.2.1", "10.0.2.2");
    }
  }

  @Test
  void theParentsOfTheNamesForAllRegionsExist() {
    for (String name : List.of("", "service.", "dc1.", "ns.", "test.ns.", "service.test.ns.")) {
      assertThat(dns.ask(name + "all-regions.mooring.", A).getRcode()).as(name).isEqualTo(NOERROR);
    }
    assertThat(dns.ask("all-regions.all-regions.mooring.", A).getRcode()).isEqualTo(NXDOMAIN);
  }

  @Test
  void aServerWithoutARegionIgnoresTheMetadata() {
    dns = new DnsFixture();
    register("a", "", "", "http://10.0.0.1:80");
    register("eu", "eu", "", "http://10.0.1.1:80");

    assertThat(dns.answers(PAY, A)).containsExactlyInAnyOrder("10.0.0.1", "10.0.1.1");
  }
}
