package io.mooring.registry.dns;

import static io.mooring.registry.dns.DnsFixture.query;
import static io.mooring.registry.dns.DnsFixture.withEdns;
import static org.assertj.core.api.Assertions.assertThat;
import static org.xbill.DNS.Type.A;
import static org.xbill.DNS.Type.SRV;

import io.mooring.api.testing.Covers;
import io.mooring.fuzz.Fuzzer;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.xbill.DNS.DClass;
import org.xbill.DNS.ExtendedFlags;
import org.xbill.DNS.Flags;
import org.xbill.DNS.GenericEDNSOption;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.OPTRecord;
import org.xbill.DNS.Opcode;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.Section;
import org.xbill.DNS.Type;

/** Headers, EDNS, sizes, and what the server does not do. */
class ResponderTest {

  private static final String PAY = "pay.service.mooring.";
  private static final String MANY = "many.service.mooring.";

  private final DnsFixture dns = new DnsFixture();

  @BeforeEach
  void register() {
    dns.register("pay", "a", 1, "grpc://10.0.0.1:1");
    dns.registerMany("many", 100);
  }

  @Test
  void repeatsTheQuestionAndOffersNoRecursion() {
    Message query = query("pAy.SerVice.MOORING.", A);
    query.getHeader().setFlag(Flags.CD);
    query.getHeader().setFlag(Flags.AD);
    Message response = dns.overUdp(query);
    assertThat(response.getHeader().getID()).isEqualTo(0x1234);
    assertThat(response.getHeader().printFlags().strip()).isEqualTo("qr aa rd cd");
    assertThat(response.getQuestion().getName()).hasToString("pAy.SerVice.MOORING.");
    assertThat(response.getSection(Section.ANSWER).get(0).getName())
        .hasToString("pAy.SerVice.MOORING.");
    assertThat(response.getOPT()).isNull();
  }

  @ParameterizedTest
  @CsvSource({
    "example.com., A, IN, REFUSED",
    "., NS, IN, REFUSED",
    "xmooring., A, IN, REFUSED",
    "pay.service.mooring.com., A, IN, REFUSED",
    "pay.service.mooring., A, CH, REFUSED",
    "mooring., AXFR, IN, REFUSED",
    "mooring., IXFR, IN, REFUSED",
    "mooring., MAILB, IN, NOTIMP",
    "mooring., OPT, IN, FORMERR",
  })
  void refusesWhatIsNotItsJob(String name, String type, String dclass, String rcode) {
    Record question =
        Record.newRecord(Name.fromConstantString(name), Type.value(type), DClass.value(dclass));
    Message response = dns.overTcp(Message.newQuery(question));
    assertThat(Rcode.string(response.getRcode())).isEqualTo(rcode);
    assertThat(response.getHeader().printFlags().strip()).isEqualTo("qr rd");
    assertThat(response.numBytes()).isEqualTo(Message.newQuery(question).toWire().length);
  }

  @Test
  void takesNoUpdateAndNoIrregularQuery() {
    Message update = query("mooring.", Type.SOA);
    update.getHeader().setOpcode(Opcode.UPDATE);
    assertThat(dns.overUdp(update).getRcode()).isEqualTo(Rcode.NOTIMP);
    assertThat(dns.overUdp(update).getHeader().getOpcode()).isEqualTo(Opcode.UPDATE);

    Message twoQuestions = query(PAY, A);
    twoQuestions.addRecord(query(PAY, SRV).getQuestion(), Section.QUESTION);
    Message twoOpts = withEdns(withEdns(query(PAY, A), 512), 512);
    for (Message query : List.of(new Message(1), twoQuestions, twoOpts)) {
      assertThat(dns.overUdp(query).getRcode()).isEqualTo(Rcode.FORMERR);
    }
  }

  @Test
  void anyGetsOneType() {
    assertThat(dns.answers(PAY, Type.ANY)).containsExactly("10.0.0.1");
    assertThat(dns.answers("_pay._tcp.service.mooring.", Type.ANY))
        .containsExactly("0 1 1 0a000001.addr.mooring.");
  }

  @Test
  void speaksVersionZeroOfEdnsAndIgnoresWhatItDoesNotKnow() {
    Message query = query(PAY, A);
    GenericEDNSOption option = new GenericEDNSOption(65_001, new byte[3]);
    query.addRecord(new OPTRecord(4_096, 0, 0, ExtendedFlags.DO | 1, option), Section.ADDITIONAL);
    Message response = dns.overUdp(query);
    assertThat(response.getSection(Section.ANSWER)).hasSize(1);
    assertThat(response.getOPT()).isEqualTo(new OPTRecord(1_232, 0, 0, ExtendedFlags.DO));

    Message newer = query(PAY, A);
    newer.addRecord(new OPTRecord(4_096, 0, 1), Section.ADDITIONAL);
    response = dns.overUdp(newer);
    assertThat(response.getRcode()).isEqualTo(Rcode.BADVERS);
    assertThat(response.getOPT().getVersion()).isZero();
    assertThat(response.getSection(Section.ANSWER)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"-1, 512, 29", "0, 512, 28", "800, 800, 46", "65535, 1232, 73"})
  void truncatesToTheSmallerOfBothSizes(int offered, int maxBytes, int records) {
    Message response =
        dns.overUdp(offered < 0 ? query(MANY, A) : withEdns(query(MANY, A), offered));
    assertThat(response.numBytes()).isLessThanOrEqualTo(maxBytes);
    assertThat(response.getHeader().getFlag(Flags.TC)).isTrue();
    assertThat(response.getSection(Section.ANSWER)).hasSize(records).doesNotHaveDuplicates();
    assertThat(response.getOPT() == null).isEqualTo(offered < 0);
    assertThat(dns.meter.truncated.sum()).isOne();
    assertThat(dns.answers(MANY, A)).hasSize(100).doesNotHaveDuplicates();
  }

  @Test
  void anAnswerOverTcpNeverSendsTheClientToTcp() {
    dns.registerMany("many", 1_700);
    Message response = dns.ask(MANY, SRV);
    assertThat(response.getSection(Section.ANSWER)).hasSize(1_597);
    assertThat(response.getHeader().getFlag(Flags.TC)).isFalse();
    assertThat(dns.meter.truncated.sum()).isOne();
  }

  @Test
  void missingAdditionalRecordsAreNoTruncation() {
    dns.registerMany("ten", 10);
    Message response = dns.overUdp(query("ten.service.mooring.", SRV));
    assertThat(response.getSection(Section.ANSWER)).hasSize(10);
    assertThat(response.getSection(Section.ADDITIONAL)).hasSize(4);
    assertThat(response.getHeader().getFlag(Flags.TC)).isFalse();
  }

  @Test
  void pointsToNoTargetBeyondTheReachOfAPointer() {
    dns.registerMany("many", 600);
    Message response = dns.ask(MANY, SRV);
    assertThat(response.getSection(Section.ANSWER)).hasSize(600);
    assertThat(response.getSection(Section.ADDITIONAL))
        .hasSize(399)
        .allSatisfy(record ->
            assertThat(record.getName())
                .hasToString(
                    HexFormat.of().formatHex(record.rdataToWireCanonical()) + ".addr.mooring."));
  }

  @Test
  void ignoresResponsesAndMalformedMessages() {
    byte[] valid = withEdns(query(PAY, A), 512).toWire();
    for (int length = 0; length <= valid.length + 1; length++) {
      assertThat(parse(Arrays.copyOf(valid, length)) == null).isEqualTo(length != valid.length);
    }
    assertThat(parse(dns.ask(PAY, A).toWire())).isNull();
    String header = "000100000001000000000000";
    String label = "3f" + "61".repeat(63);
    for (String name : List.of("c00c", "40" + "61".repeat(64) + "00", label.repeat(4) + "00")) {
      assertThat(parse(HexFormat.of().parseHex(header + name + "00010001"))).as(name).isNull();
    }
    String longest = label.repeat(3) + "3d" + "61".repeat(61) + "00";
    assertThat(parse(HexFormat.of().parseHex(header + longest + "00010001"))).isNotNull();
  }

  private static Query parse(byte[] message) {
    return Query.parse(Unpooled.wrappedBuffer(message));
  }

  @Test
  @Covers("X22")
  void aDamagedQueryGetsAValidResponseOrNone(TestReporter reporter) {
    List<byte[]> seeds =
        Stream.of(PAY, MANY, "_grpc._tcp." + PAY, "0a000001.addr.mooring.", "mooring.")
            .flatMap(name -> Stream.of(query(name, A), withEdns(query(name, SRV), 4_096)))
            .map(Message::toWire)
            .toList();
    Fuzzer.run(
        reporter,
        "DNS queries",
        10_000,
        mutator -> {
          byte[] damaged = mutator.damage(mutator.pick(seeds), seeds);
          Query query = parse(damaged);
          if (query != null) {
            byte[] bytes = DnsFixture.bytes(dns.responder.respondOverUdp(query));
            Message response = DnsFixture.parse(bytes);
            assertThat(bytes.length).isLessThanOrEqualTo(query.hasEdns() ? 1_232 : 512);
            assertThat(bytes).startsWith(damaged[0], damaged[1]);
            assertThat(response.getRcode()).isNotEqualTo(Rcode.SERVFAIL);
            assertThat(parse(bytes)).as("a response to a response").isNull();
            assertThat(dns.responder.redirectToTcp(query).remaining())
                .isLessThanOrEqualTo(damaged.length);
          }
        });
  }
}
