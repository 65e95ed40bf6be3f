package io.mooring.registry.dns;

import static io.mooring.registry.dns.DnsFixture.query;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.mooring.MemberException;
import io.mooring.MooringMember;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.MetricsPage;
import io.mooring.testing.RawClient;
import io.mooring.testing.Users;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** DNS in a whole member, and its settings. */
@Tag("gate")
class DnsMemberTest {

  @Test
  void servesUntilUsersAreEnabledAndLeavesNoPort() throws IOException {
    Message pay = query("pay.service.dc1.example.", Type.A);
    InetSocketAddress dns;
    try (MooringMember member =
            MooringMember.builder()
                .engine("memory")
                .flags("--listen-dns=127.0.0.1:0", "--dns-domain=DC1.example.", "--dns-ttl=1m")
                .set("bcrypt-cost", "4")
                .start();
        RawClient client = new RawClient(member.clientUrls().get(0).getPort())) {
      int port = URI.create("dns://" + member.setting("listen-dns")).getPort();
      InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
      dns = address;
      PutRequest put =
          PutRequest.newBuilder()
              .setKey(ByteString.copyFromUtf8("/services/pay/a"))
              .setValue(ByteString.copyFromUtf8(DnsFixture.value("pay", "a", 1, "h://10.0.0.1:1")))
              .build();
      client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).value();
      await()
          .pollInterval(Duration.ofMillis(5))
          .atMost(Duration.ofMinutes(1))
          .until(() -> DnsSockets.ask(address, pay).getRcode() == Rcode.NOERROR);
      assertThat(DnsSockets.ask(dns, pay).getSection(Section.ANSWER).get(0).getTTL()).isEqualTo(60);
      assertThat(
              MetricsPage.of(member.clientUrls().get(0).getPort())
                  .value("mooring_dns_responses_total{rcode=\"NOERROR\"}"))
          .isEqualTo(2);

      Users.enable(client, "secret");
      assertThat(DnsSockets.ask(dns, pay).getRcode()).isEqualTo(Rcode.NXDOMAIN);
    }
    DnsSockets.bindBoth(dns);
  }

  @Test
  void aLabelResolvesTheSameAfterARestartUnlessAFlagReservesIt(@TempDir Path data) {
    try (MooringMember member = start(data)) {
      api(member).put("/services/api/a", "{'Addr':'10.0.0.1:1'}", 0);
      api(member).put("/services/API/a", "{'Addr':'10.0.0.2:1'}", 0);
      assertThat(addressesOfApi(member)).containsExactly("10.0.0.1");
    }
    try (MooringMember member = start(data)) {
      assertThat(addressesOfApi(member)).containsExactly("10.0.0.1");
    }
    try (MooringMember member = start(data, "--dns-label-owners=API")) {
      assertThat(addressesOfApi(member)).containsExactly("10.0.0.2");
      api(member).delete("/services/API/a");
      assertThat(addressesOfApi(member)).isEmpty();
    }
  }

  private static List<String> addressesOfApi(MooringMember member) {
    return ask(member, "api", Type.A).getSection(Section.ANSWER).stream()
        .map(Record::rdataToString)
        .toList();
  }

  @Test
  void anAnswerWithinTheLimitOfRecordsIsWhole(@TempDir Path data) {
    try (MooringMember member = start(data, "--dns-max-records=2")) {
      for (int i = 1; i <= 3; i++) {
        api(member).put("/services/pay/" + i, "{'Addr':'10.0.0." + i + ":1'}", 0);
      }
      for (int type : new int[] {Type.A, Type.SRV}) {
        Message response = ask(member, "pay", type);
        assertThat(response.getSection(Section.ANSWER)).hasSize(2);
        assertThat(response.getHeader().getFlag(Flags.TC)).isFalse();
      }
    }
  }

  private static MooringMember start(Path data, String... flags) {
    return MooringMember.builder()
        .engine("memory")
        .dataDir(data)
        .set("listen-dns", "127.0.0.1:0")
        .flags(flags)
        .start();
  }

  private static CatalogueClient api(MooringMember member) {
    return new CatalogueClient(member.clientUrls().get(0).getPort());
  }

  private static Message ask(MooringMember member, String label, int type) {
    api(member).get("services"); // waits until the catalogue has all writes
    int port = URI.create("dns://" + member.setting("listen-dns")).getPort();
    try {
      return DnsSockets.ask(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), port),
          query(label + ".service.mooring.", type));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void aPortThatIsTakenEndsTheStartBeforeAnyFileIsWritten(@TempDir Path data) throws IOException {
    try (DatagramSocket taken = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      assertThatThrownBy(
              () -> MooringMember.builder().dataDir(data).set("listen-dns", address).start())
          .isInstanceOf(MemberException.class)
          .hasMessageStartingWith("listen-dns: " + address + ": cannot listen: ");
    }
    assertThat(data).isEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource({
    "listen-dns, 8600, must be an IP address and a port",
    "listen-dns, example.com:53, must be an IP address and a port",
    "listen-dns, ::1:53, must be an IP address and a port",
    "listen-dns, 127.0.0.1:65536, must be an IP address and a port",
    "dns-domain, ., must be a domain",
    "dns-domain, a..b, must be a domain",
    "dns-domain, a_b, must be a domain",
    "dns-ttl, 500ms, must be whole seconds",
    "dns-ttl, 25h, must be whole seconds",
    "dns-rate-limit, -1, must be from 0",
    "dns-max-udp-bytes, 511, must be from 512",
    "dns-max-records, -1, must be from 0",
    "catalogue, false, requires the service catalog",
  })
  void namesABadSetting(String flag, String value, String rule) {
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> MooringMember.builder().set("listen-dns", "[::1]:0").set(flag, value).build())
        .withMessageContainingAll(flag, rule);
  }
}
