package io.mooring.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class ObservedMixTest {

  private static final String IDLE = "etcd_server_has_leader 1\n";

  private static final Instant NOW = Instant.ofEpochSecond(1_800_000_000);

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
    assertThat(ObservedMix.of(page, NOW))
        .isEqualTo(
            new ObservedMix("get=200,put=200,delete=50,lease=50,renew=500", 10_000_000, 0, "lmdb"));
  }

  @Test
  void seesRenewalsThatEachHaveAStream() throws IOException {
    String page =
        IDLE
            + series("started", "LeaseKeepAlive", "70")
            + series("msg_received", "LeaseKeepAlive", "70");
    assertThat(ObservedMix.of(page, NOW).mix()).isEqualTo("renew-each=1000");
  }

  @Test
  void knowsTheMeanRateAndTheEngine() throws IOException {
    String page =
        IDLE
            + series("started", "Put", "50000")
            + "mooring_server_version{engine=\"rocksdb\",server_version=\"1\"} 1.0\n"
            + "process_start_time_seconds 1.7999999E9\n";
    assertThat(ObservedMix.of(page, NOW))
        .isEqualTo(new ObservedMix("put=1000", 50_000, 500, "rocksdb"));
    assertThat(ObservedMix.of(page, NOW.minusSeconds(200)).perSecond())
        .as("with a clock that lags behind the member's")
        .isZero();
  }

  @Test
  void saysWhyAPageHasNoMix() {
    assertThatThrownBy(() -> ObservedMix.of("<html>", NOW))
        .hasMessageContaining("not from Mooring or etcd");
    assertThatThrownBy(() -> ObservedMix.of(IDLE + series("started", "Put", "0"), NOW))
        .hasMessageContaining("choose a member that clients use");
  }
}
