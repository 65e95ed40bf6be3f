package io.mooring.registry.dns;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.mooring.base.Limits;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioDatagramChannel;
import java.io.IOException;
import java.net.BindException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.xbill.DNS.Type;

/** The source address of responses on a wildcard port. */
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs all of 127.0.0.0/8 to be local")
class AddressSocketsTest {

  private final DnsFixture dns = new DnsFixture();
  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private volatile List<InetAddress> addresses = List.of();
  private AddressSockets sockets;
  private Channel wildcard;
  private int port;

  @BeforeEach
  void bindWildcard() {
    wildcard =
        bootstrap().channel(NioDatagramChannel.class).bind(0).syncUninterruptibly().channel();
    port = ((InetSocketAddress) wildcard.localAddress()).getPort();
    sockets = new AddressSockets(wildcard, this::bootstrap, () -> addresses);
  }

  @AfterEach
  void stop() {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
  }

  @Test
  void onlyAWildcardListenerReservesDescriptorsForThem() {
    assertThat(DnsServer.reservedFiles(new InetSocketAddress("127.0.0.1", 53)))
        .isEqualTo(Limits.DNS_CONNECTIONS);
    assertThat(DnsServer.reservedFiles(new InetSocketAddress("0.0.0.0", 53)))
        .isEqualTo(Limits.DNS_CONNECTIONS + Limits.DNS_ADDRESSES);
  }

  @Test
  void followsAddressesThatAppearAndDisappear() throws IOException {
    scan(List.of(loopback(2)));
    assertThat(responder(2)).isEqualTo(loopback(2));
    assertThat(responder(3)).as("the wildcard socket").isEqualTo(loopback(1));

    scan(List.of(loopback(3)));
    assertThat(responder(3)).isEqualTo(loopback(3));
    assertThat(responder(2)).as("the wildcard socket").isEqualTo(loopback(1));
  }

  @Test
  void aSlowListingDelaysNeitherStartupNorQueries() throws IOException {
    CompletableFuture<List<InetAddress>> listing = new CompletableFuture<>();
    try {
      new AddressSockets(wildcard, this::bootstrap, listing::join).start("addresses");
      assertThat(responder(1)).isEqualTo(loopback(1));
    } finally {
      listing.complete(List.of(loopback(2)));
    }
    await().until(() -> responder(2).equals(loopback(2)));
  }

  @Test
  void anAddressThatCannotBeBoundDoesNotAffectTheOthers() throws IOException {
    // A link-local address without a scope can never be bound.
    scan(List.of(InetAddress.getByName("fe80::1"), loopback(2)));
    assertThat(responder(2)).isEqualTo(loopback(2));
  }

  @Test
  void theNumberOfSocketsIsLimited() throws IOException {
    List<InetAddress> many = new ArrayList<>();
    for (int i = 1; i <= Limits.DNS_ADDRESSES + 1; i++) {
      many.add(loopback(i));
    }
    scan(many);
    assertThat(responder(Limits.DNS_ADDRESSES)).isEqualTo(loopback(Limits.DNS_ADDRESSES));
    assertThat(responder(Limits.DNS_ADDRESSES + 1)).isEqualTo(loopback(1));
  }

  @Test
  void noOtherSocketCanShareThePort() throws IOException {
    scan(List.of(loopback(2)));
    for (InetAddress address : List.of(loopback(2), loopback(3))) {
      try (DatagramSocket other = new DatagramSocket(null)) {
        other.setReuseAddress(true);
        assertThatThrownBy(() -> other.bind(new InetSocketAddress(address, port)))
            .isInstanceOf(BindException.class);
      }
    }
  }

  @Test
  void theHostsAddressesIncludeLoopback() throws IOException {
    assertThat(AddressSockets.hostAddresses()).contains(loopback(1));
  }

  private Bootstrap bootstrap() {
    ResponseRateLimiter unlimited = new ResponseRateLimiter(0, 0, System.nanoTime());
    return new Bootstrap()
        .group(loop)
        .handler(new UdpHandler(dns.responder, unlimited, new SplittableRandom(1), dns.meter));
  }

  private void scan(List<InetAddress> current) {
    addresses = current;
    sockets.scan();
    loop.submit(() -> {}).syncUninterruptibly();
    // A socket is only closed once the loop's selector has dropped its key, in the next turn.
    loop.schedule(() -> {}, 1, TimeUnit.MILLISECONDS).syncUninterruptibly();
  }

  /** Queries 127.0.0.{@code host} from 127.0.0.1, and returns the source of the response. */
  private InetAddress responder(int host) throws IOException {
    try (DatagramSocket client = new DatagramSocket(0, loopback(1))) {
      client.setSoTimeout(60_000);
      byte[] query = DnsFixture.query("mooring.", Type.SOA).toWire();
      client.send(new DatagramPacket(query, query.length, loopback(host), port));
      DatagramPacket response = new DatagramPacket(new byte[512], 512);
      client.receive(response);
      return response.getAddress();
    }
  }

  private static InetAddress loopback(int host) throws IOException {
    return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) host});
  }
}
