package io.mooring.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URI;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MemberUrlTest {

  @ParameterizedTest
  @CsvSource({
    "http://kv_1:2379, kv_1, 2379, false",
    "https://stack_kv.1.x7f3:2380, stack_kv.1.x7f3, 2380, false",
    "http://kv.3rd:1, kv.3rd, 1, false",
    "http://kv-.example.:1, kv-.example., 1, false",
    "http://10.0.0.999:1, 10.0.0.999, 1, false",
    "http://10.0.0.1:2379, 10.0.0.1, 2379, true",
    "http://[::1]:2379, ::1, 2379, true"
  })
  void readsHostAndPort(URI url, String host, int port, boolean address) {
    assertThat(MemberUrl.validationError(url)).isNull();
    assertThat(MemberUrl.isReachable(url)).isTrue();
    assertThat(MemberUrl.host(url)).isEqualTo(host);
    assertThat(MemberUrl.port(url)).isEqualTo(port);
    assertThat(MemberUrl.hasIpAddress(url)).isEqualTo(address);
  }

  @ParameterizedTest
  @CsvSource({
    "http://kv_1, and a port",
    "http://kv_1:, and a port",
    "http://kv_1:port, and a port",
    "http://kv_1:1:2, and a port",
    "http://:2379, must have a host",
    "http:kv_1:2379, must have a host",
    "http://kv_1:65536, at most 65535",
    "http://kv_1:2379/path, without a path"
  })
  void namesTheRuleThatAUrlBreaks(URI url, String rule) {
    assertThat(MemberUrl.validationError(url)).contains(rule);
  }
}
