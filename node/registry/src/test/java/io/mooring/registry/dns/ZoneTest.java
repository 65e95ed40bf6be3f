package io.mooring.registry.dns;

import static io.mooring.registry.dns.DnsFixture.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.xbill.DNS.Rcode.NOERROR;
import static org.xbill.DNS.Rcode.NXDOMAIN;
import static org.xbill.DNS.Rcode.SERVFAIL;
import static org.xbill.DNS.Type.A;
import static org.xbill.DNS.Type.AAAA;
import static org.xbill.DNS.Type.SRV;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Record;
import org.xbill.DNS.SOARecord;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Which names exist, and what records they have. */
class ZoneTest {

  private static final String PAY = "pay.service.mooring.";

  private final DnsFixture dns = new DnsFixture();

  @Test
  void answersWithTheInstancesThatAreUp() {
    dns.register("pay", "a", 10, "grpc://10.0.0.1:9000");
    dns.register("pay", "b", 20, "grpc://[2001:db8::1]:9001");
    dns.register("pay", "c", 30, "grpc://10.0.0.3:9000");
    assertThat(dns.answers(PAY, A)).containsExactlyInAnyOrder("10.0.0.1", "10.0.0.3");
    dns.put("/mooring/registry/control/pay/c", "{\"drain\":true}");
    assertThat(dns.answers(PAY, A)).containsExactly("10.0.0.1");
    assertThat(dns.answers(PAY, AAAA)).containsExactly("2001:db8:0:0:0:0:0:1");
    for (String name : List.of(PAY, "_pay._tcp.service.mooring.")) {
      assertThat(dns.answers(name, SRV))
          .containsExactlyInAnyOrder(
              "0 10 9000 0a000001.addr.mooring.",
              "0 20 9001 20010db8000000000000000000000001.addr.mooring.");
    }
    dns.delete("/services/pay/a");
    dns.delete("/services/pay/b");
    assertNegative(dns.ask(PAY, A), NOERROR);
    dns.delete("/services/pay/c");
    assertNegative(dns.ask(PAY, A), NXDOMAIN);
  }

  @Test
  void eachTargetResolvesToItsAdditionalRecord() {
    dns.register("pay", "a", 1, "grpc://10.0.0.1:1");
    dns.register("pay", "b", 1, "grpc://10.0.0.1:2");
    dns.register("pay", "c", 1, "grpc://[2001:db8::1]:3");
    Message response = dns.ask(PAY, SRV);
    List<Record> resolved =
        response.getSection(Section.ANSWER).stream()
            .map(record -> ((SRVRecord) record).getTarget().toString())
            .distinct()
            .flatMap(target -> Stream.of(dns.ask(target, A), dns.ask(target, AAAA)))
            .flatMap(answer -> answer.getSection(Section.ANSWER).stream())
            .toList();
    assertThat(response.getSection(Section.ANSWER)).hasSize(3).allMatch(r -> r.getTTL() == 7);
    assertThat(response.getSection(Section.ADDITIONAL))
        .hasSize(2)
        .containsExactlyInAnyOrderElementsOf(resolved);
  }

  @Test
  void aSchemeSelectsAnEndpoint() {
    dns.register("pay", "a", 1, "grpc://10.0.0.1:9000", "http://10.0.0.2:8080");
    dns.register("pay", "b", 1, "grpc://10.0.0.3:9000");
    assertThat(dns.answers("_http._tcp." + PAY, SRV))
        .containsExactly("0 1 8080 0a000002.addr.mooring.");
    assertThat(dns.answers("_grpc._tcp." + PAY, SRV)).hasSize(2);
  }

  @Test
  void aHostNameIsATargetButNoAddress() {
    dns.register("pay", "a", 1, "grpc://Pay-1.example.com:9000");
    dns.register("pay", "b", 1, "grpc://no..name:9000");
    dns.register("pay", "c", 1, "grpc://" + "x".repeat(64) + ":9000");
    assertThat(dns.answers(PAY, SRV)).containsExactly("0 1 9000 pay-1.example.com.");
    assertNegative(dns.ask(PAY, A), NOERROR);
  }

  @Test
  void understandsSpecialAddresses() {
    dns.register("pay", "local", 1, "grpc://localhost:1");
    dns.register("pay", "mapped", 1, "grpc://[::ffff:10.0.0.1]:1");
    dns.register("pay", "wildcard", 1, "grpc://0.0.0.0:1");
    dns.register("pay", "wildcard6", 1, "grpc://[::]:1");
    dns.register("pay", "portless", 1, "grpc://10.0.0.2");
    assertThat(dns.answers(PAY, A)).containsExactlyInAnyOrder("127.0.0.1", "10.0.0.1", "10.0.0.2");
    assertThat(dns.answers(PAY, AAAA)).isEmpty();
    assertThat(dns.answers(PAY, SRV)).hasSize(2);
  }

  @Test
  void weightsAddUpAndKeepTheirProportions() {
    dns.register("pay", "a", 500_000, "grpc://10.0.0.1:1");
    dns.register("pay", "again", 500_000, "grpc://10.0.0.1:1");
    dns.register("pay", "b", 200_000, "grpc://10.0.0.2:1");
    dns.register("pay", "c", 1, "grpc://10.0.0.3:1");
    assertThat(dns.answers(PAY, SRV))
        .containsExactlyInAnyOrder(
            "0 65535 1 0a000001.addr.mooring.",
            "0 13107 1 0a000002.addr.mooring.",
            "0 1 1 0a000003.addr.mooring.");
  }

  @Test
  void drawsTheFirstAddressByWeightAndShufflesTheOthers() {
    dns.register("pay", "a", 3, "grpc://10.0.0.1:1");
    dns.put("kitex/registry-etcd/pay/10.0.0.2:1", "{\"address\":\"10.0.0.2:1\",\"weight\":1}");
    dns.register("pay", "c", 1, "grpc://10.0.0.3:1");
    List<List<String>> orders = Stream.generate(() -> dns.answers(PAY, A)).limit(500).toList();
    assertThat(new HashSet<>(orders)).hasSize(6);
    assertThat(orders.stream().filter(order -> order.get(0).equals("10.0.0.1")).count())
        .isBetween(260L, 340L);
  }

  @Test
  @Tag("gate")
  void aVeryLargeServiceIsSampledAnewAgainAndAgain() {
    dns.registerMany("pay", 10_001);
    Message first = dns.ask(PAY, A);
    assertThat(first.getHeader().getFlag(Flags.TC)).isFalse();
    assertThat(first.getSection(Section.ANSWER)).hasSize(4_093);
    Set<Record> sample = new HashSet<>();
    for (int i = 0; i < 3_000 && sample.size() <= 5_001; i++) {
      sample.addAll(dns.overUdp(query(PAY, A)).getSection(Section.ANSWER));
    }
    assertThat(sample.size()).isGreaterThan(5_001);
  }

  @ParameterizedTest
  @CsvSource({
    "mooring., A, NOERROR",
    "service.mooring., NS, NOERROR",
    "addr.mooring., A, NOERROR",
    "_tcp.service.mooring., A, NOERROR",
    "_tcp.pay.service.mooring., SRV, NOERROR",
    "_pay._tcp.service.mooring., A, NOERROR",
    "_grpc._tcp.pay.service.mooring., A, NOERROR",
    "pay.service.mooring., AAAA, NOERROR",
    "pay.service.mooring., TXT, NOERROR",
    "pay.service.mooring., SOA, NOERROR",
    "0a000001.addr.mooring., AAAA, NOERROR",
    "other.service.mooring., A, NXDOMAIN",
    "pay.mooring., A, NXDOMAIN",
    "x.pay.service.mooring., A, NXDOMAIN",
    "pay._tcp.service.mooring., SRV, NXDOMAIN",
    "_._tcp.service.mooring., SRV, NXDOMAIN",
    "_other._tcp.service.mooring., SRV, NXDOMAIN",
    "_pay._udp.service.mooring., SRV, NXDOMAIN",
    "_tcp.other.service.mooring., SRV, NXDOMAIN",
    "_http._tcp.pay.service.mooring., SRV, NXDOMAIN",
    "pay\\.service.mooring., A, NXDOMAIN",
    "0a00000g.addr.mooring., A, NXDOMAIN",
    "0a0000.addr.mooring., A, NXDOMAIN",
    "x.0a000001.addr.mooring., A, NXDOMAIN",
  })
  void tellsAMissingNameFromAMissingType(String name, String type, String rcode) {
    dns.register("pay", "a", 1, "grpc://10.0.0.1:9000");
    assertNegative(dns.ask(name, Type.value(type)), org.xbill.DNS.Rcode.value(rcode));
  }

  private static void assertNegative(Message response, int rcode) {
    assertThat(response.getRcode()).isEqualTo(rcode);
    assertThat(response.getHeader().getFlag(Flags.AA)).isTrue();
    assertThat(response.getSection(Section.ANSWER)).isEmpty();
    assertThat(response.getSection(Section.AUTHORITY))
        .singleElement()
        .isInstanceOfSatisfying(
            SOARecord.class,
            soa -> {
              assertThat(soa.getName()).hasToString("mooring.");
              assertThat(List.of(soa.getTTL(), soa.getMinimum())).containsOnly(7L);
            });
  }

  @Test
  void theDomainHasItsOwnRecords() {
    DnsFixture other = new DnsFixture(DnsFixture.settings(0, 0, "dc1.example"), 1 << 20);
    other.register("pay", "a", 1, "grpc://10.0.0.1:1");
    assertThat(other.ask("pay.service.dc1.example.", A).getSection(Section.ANSWER).get(0).getTTL())
        .isEqualTo(7);
    assertThat(other.answers("dc1.example.", Type.SOA))
        .containsExactly("ns.dc1.example. hostmaster.dc1.example. 1 3600 600 86400 7");
    assertThat(other.answers("dc1.example.", Type.NS)).containsExactly("ns.dc1.example.");
    assertThat(other.answers("ns.dc1.example.", A)).containsExactly("127.0.0.1");
    assertThat(other.answers("pay.service.dc1.example.", SRV))
        .containsExactly("0 1 1 0a000001.addr.dc1.example.");
  }

  @Test
  void deniesNoServiceThatItCannotKnow() {
    assertThat(dns.ask(PAY, A).getRcode()).as("not loaded").isEqualTo(SERVFAIL);
    DnsFixture full = new DnsFixture(dns.settings, 10_000);
    full.registerMany("pay", 100);
    assertThat(full.answers(PAY, A)).isNotEmpty();
    assertThat(full.ask("other.service.mooring.", A).getRcode()).isEqualTo(SERVFAIL);
  }

  @Test
  void aServiceOfWhichNothingIsUpKeepsAllItsNames() {
    DnsFixture named = new DnsFixture("/services/pay/");
    for (DnsFixture each : List.of(dns, named)) {
      each.put("/mooring/registry/standby/pay/a", DnsFixture.value("pay", "a", 1, "http://h:1"));
      assertNegative(each.ask(PAY, A), NOERROR);
      assertNegative(each.ask("_http._tcp." + PAY, SRV), NOERROR);
      assertNegative(each.ask("_grpc._tcp." + PAY, SRV), NXDOMAIN);
    }
  }

  @Test
  void withUsersServesNothingThatIsNotNamed() {
    dns.register("pay", "a", 1, "grpc://10.0.0.1:1");
    assertThat(dns.answers(PAY, A)).hasSize(1);
    dns.usersEnabled = true;
    assertNegative(dns.ask(PAY, A), NXDOMAIN);
    assertThat(dns.zone.nameOf(ServiceName.of("pay"))).isEmpty();
    dns.usersEnabled = false;
    assertThat(dns.answers(PAY, A)).hasSize(1);
  }

  @Test
  void servesOnlyTheKeysUnderItsPrefixes() {
    DnsFixture named = new DnsFixture("/services/pay/", "/services/pay/a", "/services/a.b/");
    named.usersEnabled = true;
    named.register("pay", "a", 5, "grpc://10.0.0.1:1");
    named.put("/microservices/pay/b", DnsFixture.value("pay", "b", 1, "http://10.0.0.2:1"));
    named.register("payroll", "a", 1, "grpc://10.0.0.3:1");
    named.register("a.b", "a", 1, "grpc://10.0.0.4:1");
    named.register("a-b", "a", 1, "grpc://10.0.0.5:1");
    assertThat(named.answers(PAY, SRV)).containsExactly("0 5 1 0a000001.addr.mooring.");
    assertNegative(named.ask("_http._tcp." + PAY, SRV), NXDOMAIN);
    assertNegative(named.ask("payroll.service.mooring.", A), NXDOMAIN);
    assertThat(named.answers("a-b.service.mooring.", A)).containsExactly("10.0.0.4");
  }

  @Test
  void aNamespaceIsAPartOfTheName() {
    DnsFixture own = new DnsFixture();
    own.register("pay", "a", 100, "http://10.0.0.1:80");
    own.put(
        "/namespaces/test/services/pay/b", DnsFixture.value("pay", "b", 100, "http://10.0.0.2:80"));
    assertThat(own.answers("pay.service.mooring.", Type.A)).containsExactly("10.0.0.1");
    assertThat(own.answers("pay.service.default.ns.mooring.", Type.A)).containsExactly("10.0.0.1");
    assertThat(own.answers("pay.service.test.ns.mooring.", Type.A)).containsExactly("10.0.0.2");
    assertThat(own.answers("_http._tcp.pay.service.test.ns.mooring.", Type.SRV)).hasSize(1);
    assertThat(own.zone.nameOf(new ServiceName(Namespace.of("test"), "pay")))
        .hasValue("pay.service.test.ns.mooring");
    for (String name : List.of("pay.service.dev.ns", "pay\\.test.service", "pay.test.ns")) {
      assertThat(own.ask(name + ".mooring.", Type.A).getRcode()).as(name).isEqualTo(3);
    }
    assertThat(own.ask("service.test.ns.mooring.", Type.A).getRcode()).isZero();
  }

  @Test
  void aNameWithAnUnderscoreIsAlsoItsOwnLabel() {
    dns.register("Node_Exporter", "a", 1, "http://10.0.0.1:9100");
    assertThat(dns.answers("node_exporter.service.mooring.", A)).containsExactly("10.0.0.1");
    assertThat(dns.answers("node-exporter.service.mooring.", A)).containsExactly("10.0.0.1");
    assertThat(dns.answers("_node_exporter._tcp.service.mooring.", SRV)).hasSize(1);

    dns.register("node_exporter", "b", 1, "http://10.0.0.2:9100");
    assertThat(dns.answers("node_exporter.service.mooring.", A)).containsExactly("10.0.0.2");
    dns.register("user.rpc", "c", 1, "http://10.0.0.3:80");
    assertNegative(dns.ask("user_rpc.service.mooring.", A), NXDOMAIN);
  }

  @Test
  void tagsCountAsADoorHasKeptThem() {
    String value =
        """
        {"endpoints":["http://10.0.0.%s:80"],"Addr":"","metadata":{"tags":"%s"},
         "via":"consul","details":{"tags":["%s"]}}\
        """;
    dns.put("/services/pay/a", value.formatted(1, "may=replica,primary", "may=replica,primary"));
    dns.put("/services/pay/b", value.formatted(2, "red", "Primary"));

    assertThat(dns.answers("primary." + PAY, A)).containsExactly("10.0.0.2");
    assertThat(dns.answers("red." + PAY, A)).containsExactly("10.0.0.2");
    assertThat(dns.answers("may=replica,primary." + PAY, A)).containsExactly("10.0.0.1");
  }

  @Test
  void aTagSelectsInstancesAlsoBelowTheDatacenter() {
    dns.register("pay", "a", 1, "grpc://10.0.0.1:1");
    dns.put(
        "/services/pay/b",
        DnsFixture.value("pay", "b", 1, "grpc://10.0.0.2:2")
            .replace("\"weight\"", "\"tags\":\"V1.2,blue\",\"weight\""));

    assertThat(dns.answers("v1.2." + PAY, A)).containsExactly("10.0.0.2");
    assertThat(dns.answers("blue.pay.service.dc1.mooring.", A)).containsExactly("10.0.0.2");
    assertThat(dns.answers("pay.service.dc1.mooring.", A)).hasSize(2);
    assertThat(dns.answers("_pay._blue.service.mooring.", SRV))
        .containsExactly("0 1 2 0a000002.addr.mooring.");
    assertNegative(dns.ask("green." + PAY, A), NXDOMAIN);
    assertNegative(dns.ask("pay.service.dc2.mooring.", A), NXDOMAIN);
    assertNegative(dns.ask("dc1.mooring.", A), NOERROR);
  }

  @Test
  void everyParentOfANameWithRecordsExists() {
    String value =
        DnsFixture.value("pay", "a", 1, "grpc://10.0.0.1:1")
            .replace("\"weight\"", "\"tags\":\"blue,V1.2.3,a._b._tcp\",\"weight\"");
    dns.put("/services/pay/a", value);
    for (String name :
        List.of("_pay._blue", "_pay._tcp", "_grpc._tcp.pay", "v1.2.3.pay", "a._b._tcp.pay")) {
      for (String zone : List.of(".service.mooring.", ".service.dc1.mooring.")) {
        assertThat(dns.answers(name + zone, SRV)).as(name).hasSize(1);
        for (String parent = name + zone; !parent.isEmpty(); parent = parent.split("\\.", 2)[1]) {
          assertThat(dns.ask(parent, A).getRcode()).as(parent).isEqualTo(NOERROR);
        }
      }
    }
    assertNegative(dns.ask("2.3." + PAY, A), NOERROR);
    assertNegative(dns.ask("_blue.service.test.ns.mooring.", SRV), NOERROR);
    assertNegative(dns.ask("1.2.3." + PAY, A), NXDOMAIN);
    assertNegative(dns.ask("v1." + PAY, A), NXDOMAIN);
    assertNegative(dns.ask("_pay._green.service.mooring.", SRV), NXDOMAIN);
  }

  @Test
  void theAnswersForManyTagsStayWithinTheirCache() {
    List<String> tags = IntStream.range(0, 500).mapToObj(i -> "t" + i).toList();
    dns.put(
        "/services/pay/a",
        DnsFixture.value("pay", "a", 1, "grpc://10.0.0.1:1")
            .replace("\"weight\"", "\"tags\":\"" + String.join(",", tags) + "\",\"weight\""));
    for (String tag : tags) {
      assertThat(dns.answers(tag + "." + PAY, A)).containsExactly("10.0.0.1");
    }
    assertThat(dns.subsets.bytes()).isBetween(32L << 10, 64L << 10);
    assertThat(dns.answers("t0." + PAY, A)).as("after its eviction").containsExactly("10.0.0.1");
    assertNegative(dns.ask("t1,t2." + PAY, A), NXDOMAIN);
  }
}
