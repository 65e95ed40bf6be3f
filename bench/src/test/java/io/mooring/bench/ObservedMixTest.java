package io.mooring.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ObservedMixTest {

  private static final String IDLE = "etcd_server_has_leader 1\n";

  private static String series(String counter, String method, String value) {
    return "grpc_server_%s_total{grpc_method=\"%s\",grpc_service=\"s\",grpc_type=\"t\"} %s\n"
        .formatted(counter, method, value);
  }

  @Test
  void countsEachCallOnce() throws IOException {
    String page =
        IDLE
            + series("started", "Range", "2e+06")
            + series("handled", "Range", "2e+06")
            + series("msg_received", "Range", "2e+06")
            + series("started", "Put", "1000000.0")
            + series("started", "Txn", "1.5E6")
            + series("started", "DeleteRange", "500000")
            + series("started", "LeaseGrant", "500000")
            + series("started", "LeaseRevoke", "400000")
            + series("started", "LeaseKeepAlive", "12")
            + series("msg_received", "LeaseKeepAlive", "5000000")
            + series("started", "Status", "9000000");
    assertThat(ObservedMix.of(page))
        .isEqualTo(new ObservedMix("get=200,put=200,delete=50,lease=50,renew=500", 10_000_000));
  }

  @Test
  void seesRenewalsThatEachHaveAStream() throws IOException {
    String page =
        IDLE
            + series("started", "LeaseKeepAlive", "70")
            + series("msg_received", "LeaseKeepAlive", "70");
    assertThat(ObservedMix.of(page).mix()).isEqualTo("renew-each=1000");
  }

  @Test
  void saysWhyAPageHasNoMix() {
    assertThatThrownBy(() -> ObservedMix.of("<html>"))
        .hasMessageContaining("not that of Mooring or etcd");
    assertThatThrownBy(() -> ObservedMix.of(IDLE + series("started", "Put", "0")))
        .hasMessageContaining("name a member that clients use");
  }
}
