package io.mooring.registry.dns;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ResponseRateLimiterTest {

  /** The clock of a JVM may have any value, and wrap around. */
  private static final long START_NS = Long.MAX_VALUE - 1_000;

  private final ResponseRateLimiter limit = new ResponseRateLimiter(100, 1, START_NS);

  private static long admitted(ResponseRateLimiter limit, String address, long afterMs) {
    InetAddress source = NetUtil.createInetAddressFromIpAddressString(address);
    long nowNs = START_NS + afterMs * 1_000_000;
    return IntStream.range(0, 1_000).filter(i -> limit.tryAcquire(source, nowNs)).count();
  }

  @Test
  void admitsASecondsWorthAtOnceAndThenTheRate() {
    assertThat(admitted(limit, "10.0.0.1", 0)).isEqualTo(100);
    assertThat(admitted(limit, "10.0.0.1", 250)).isEqualTo(25);
    assertThat(admitted(limit, "10.0.0.1", 60_000)).isEqualTo(100);
  }

  @Test
  void countsEachIpv4AddressAndEachIpv6Network() {
    assertThat(admitted(limit, "10.0.0.1", 0)).isEqualTo(100);
    assertThat(admitted(limit, "10.0.0.2", 0)).isEqualTo(100);
    assertThat(admitted(limit, "2001:db8::1", 0)).isEqualTo(100);
    assertThat(admitted(limit, "2001:db8::2", 0)).isZero();
    assertThat(admitted(limit, "2001:db8:0:1::1", 0)).isEqualTo(100);
  }

  @Test
  void zeroIsNoLimit() {
    assertThat(admitted(new ResponseRateLimiter(0, 1, START_NS), "10.0.0.1", 0)).isEqualTo(1_000);
  }
}
