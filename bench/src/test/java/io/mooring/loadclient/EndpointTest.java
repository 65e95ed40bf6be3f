package io.mooring.loadclient;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import org.junit.jupiter.api.Test;

class EndpointTest {

  @Test
  void readsEveryNameThatAResolverAccepts() {
    assertThat(Endpoint.parse("kv_1")).isEqualTo(new Endpoint("kv_1", 2379, false));
    assertThat(Endpoint.parse("https://kv.3rd:1/")).isEqualTo(new Endpoint("kv.3rd", 1, true));
    assertThat(Endpoint.parse("[::1]:2")).isEqualTo(new Endpoint("[::1]", 2, false));
  }

  @Test
  void refusesWhatIsNoAddress() {
    for (String text : List.of("", "ftp://kv:1", "kv:port", "http://", "k v")) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> Endpoint.parse(text))
          .withMessageContaining("not an address");
    }
  }
}
