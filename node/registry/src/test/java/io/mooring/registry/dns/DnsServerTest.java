package io.mooring.registry.dns;

import static io.mooring.registry.dns.DnsFixture.query;
import static io.mooring.registry.dns.DnsSockets.ask;
import static io.mooring.registry.dns.DnsSockets.framed;
import static io.mooring.registry.dns.DnsSockets.receive;
import static io.mooring.registry.dns.DnsSockets.send;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.xbill.DNS.Type.A;

import io.mooring.base.Limits;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.base.StartupException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.Socket;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Section;

/** The sockets: framing, limits, and what is left after a close. */
class DnsServerTest {

  private static final Message PAY = query("pay.service.mooring.", A);

  /** Has room for two connections. */
  private final MemoryLedger ledger = new MemoryLedger(4 << 20);

  private final DnsFixture dns = new DnsFixture();

  @BeforeEach
  void register() {
    dns.registerMany("pay", 3);
  }

  private DnsServer start(int port, int rateLimit) {
    return DnsServer.start(
        DnsFixture.settings(port, rateLimit, "mooring"), dns, () -> false, ledger, "dns-test");
  }

  private static Map<String, Long> dropped(DnsServer server) {
    Map<String, Long> counts = new HashMap<>();
    server.meter().forEachDropped(counts::put);
    return counts;
  }

  @Test
  void answersOnlyTheQueriesAmongDatagrams() throws IOException {
    try (DnsServer server = start(0, 0);
        DatagramSocket socket = DnsSockets.udp(server.address())) {
      send(socket, new byte[] {1, 2, 3});
      send(socket, new byte[5_000]);
      send(socket, dns.ask("mooring.", A).toWire());
      send(socket, PAY.toWire());
      assertThat(receive(socket).getSection(Section.ANSWER)).hasSize(3);
      assertThat(dropped(server)).containsEntry("malformed", 3L);
    }
  }

  @Test
  void sendsAnAddressBeyondItsRateToTcp() throws IOException {
    try (DnsServer server = start(0, 1);
        DatagramSocket udp = DnsSockets.udp(server.address());
        Socket tcp = DnsSockets.tcp(server.address())) {
      for (int i = 0; i < 60; i++) {
        send(udp, PAY.toWire());
      }
      assertThat(receive(udp).getSection(Section.ANSWER)).hasSize(3);
      Message limited;
      do {
        limited = receive(udp);
      } while (!limited.getHeader().getFlag(Flags.TC));
      assertThat(limited.numBytes()).isEqualTo(PAY.toWire().length);
      assertThat(dropped(server).get("rate_limit")).isPositive();
      assertThat(ask(tcp, PAY).getSection(Section.ANSWER)).hasSize(3);
    }
  }

  @Test
  void answersAllQueriesOfAClientThatHasStoppedSending() throws IOException {
    dns.registerMany("pay", 1_000);
    try (DnsServer server = start(0, 0);
        Socket socket = DnsSockets.tcp(server.address())) {
      for (byte single : framed(PAY)) {
        socket.getOutputStream().write(single);
      }
      for (int i = 1; i < 20; i++) {
        socket.getOutputStream().write(framed(PAY));
      }
      socket.shutdownOutput();
      for (int i = 0; i < 20; i++) {
        assertThat(receive(socket).getSection(Section.ANSWER)).hasSize(1_000);
      }
      assertThat(socket.getInputStream().read()).isEqualTo(-1);
    }
  }

  @Test
  void aConnectionTooManyClosesTheIdlest() throws IOException {
    try (DnsServer server = start(0, 0);
        Socket first = DnsSockets.tcp(server.address());
        Socket second = DnsSockets.tcp(server.address())) {
      ask(second, PAY);
      ask(first, PAY);
      try (Socket third = DnsSockets.tcp(server.address())) {
        assertThat(ask(third, PAY).getSection(Section.ANSWER)).hasSize(3);
        assertThat(second.getInputStream().read()).isEqualTo(-1);
        assertThat(ask(first, PAY).getSection(Section.ANSWER)).hasSize(3);
        assertThat(server.meter().connections()).isEqualTo(2);
      }
    }
  }

  private EmbeddedChannel connection() {
    TcpHandler handler =
        new TcpHandler(
            dns.responder, new TcpConnections(new MemoryAccount(1 << 20), dns.meter), dns.meter);
    EmbeddedChannel channel = new EmbeddedChannel(handler);
    channel.freezeTime();
    return channel;
  }

  @Test
  void onlyAWholeQueryKeepsAConnectionOpen() {
    EmbeddedChannel channel = connection();
    channel.advanceTimeBy(Limits.DNS_IDLE_SECONDS - 1, TimeUnit.SECONDS);
    channel.writeInbound(Unpooled.wrappedBuffer(framed(PAY)));
    channel.advanceTimeBy(Limits.DNS_IDLE_SECONDS - 1, TimeUnit.SECONDS);
    channel.writeInbound(Unpooled.wrappedBuffer(framed(PAY), 0, 5));
    assertThat(channel.isOpen()).isTrue();
    channel.advanceTimeBy(1, TimeUnit.SECONDS);
    channel.runPendingTasks();
    assertThat(channel.isOpen()).isFalse();
    channel.releaseOutbound();
  }

  @Test
  void aMalformedOrOversizedMessageClosesItsConnection() {
    for (int length : new int[] {0, Limits.DNS_QUERY_BYTES + 1}) {
      EmbeddedChannel channel = connection();
      channel.writeInbound(Unpooled.copyShort(length));
      assertThat(channel.isOpen()).isFalse();
      assertThat(channel.outboundMessages()).isEmpty();
    }
  }

  @Test
  void waitsForAClientThatDoesNotRead() {
    EmbeddedChannel channel = connection();
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, false);
    ByteBuf two = Unpooled.wrappedBuffer(framed(PAY), framed(PAY));
    channel.writeInbound(two);
    assertThat(channel.outboundMessages()).isEmpty();
    assertThat(channel.config().isAutoRead()).isFalse();
    channel.unsafe().outboundBuffer().setUserDefinedWritability(1, true);
    channel.runPendingTasks();
    assertThat(channel.outboundMessages()).hasSize(2);
    assertThat(channel.config().isAutoRead()).isTrue();
    channel.finishAndReleaseAll();
  }

  @Test
  void aPortThatIsTakenLeavesNothingOpen() throws IOException {
    try (DatagramSocket taken = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      assertThatThrownBy(() -> start(taken.getLocalPort(), 0))
          .isInstanceOf(StartupException.class)
          .hasMessageStartingWith("listen-dns: 127.0.0.1:" + taken.getLocalPort() + ": cannot");
    }
    assertThat(Thread.getAllStackTraces().keySet()).noneMatch(t -> t.getName().equals("dns-test"));
  }
}
