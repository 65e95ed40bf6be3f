package io.mooring.eventloop;

import static io.mooring.eventloop.ClientTraffic.MAX_COUNTERS;
import static io.mooring.eventloop.ClientTraffic.PERIOD_NS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import com.sun.management.ThreadMXBean;
import io.mooring.base.BackPressure;
import io.mooring.base.MemoryLedger;
import io.mooring.eventloop.ClientTraffic.Client;
import io.mooring.eventloop.ClientTraffic.Totals;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ClientTrafficTest {

  private static final Client ANN = new Client("ann", "10.0.0.1");

  private final ClientShares shares = new ClientShares(new MemoryLedger(1L << 30), () -> 100);
  private final ClientTraffic traffic = shares.traffic();
  private final ClientIdentity ann = shares.connect("10.0.0.1", 1).withUser("ann");

  @Test
  void connectionsAreSummedByUserAndAddress() {
    ann.countRequest(10);
    shares.connect("10.0.0.1", 2).withUser("ann").countSent(7);
    shares.connect("10.0.0.1", 3).recordRejection(BackPressure.Reason.CONNECTIONS);
    ClientIdentity.MEMBER.countRequest(1);

    assertThat(traffic.report().clients())
        .containsOnly(
            entry(ANN, new Totals(1, 10, 7, 0)),
            entry(new Client("", "10.0.0.1"), new Totals(0, 0, 0, 1)));
  }

  @Test
  void aReportCoversTheCurrentAndPreviousPeriods() {
    shares.check(5);
    ann.countRequest(1);
    shares.check(5 + PERIOD_NS);
    ann.countRequest(2);
    shares.check(8 + PERIOD_NS);
    assertThat(traffic.report())
        .isEqualTo(new ClientTraffic.Report(3 + PERIOD_NS, Map.of(ANN, new Totals(2, 3, 0, 0))));

    shares.check(5 + 2 * PERIOD_NS);
    assertThat(traffic.report())
        .isEqualTo(new ClientTraffic.Report(PERIOD_NS, Map.of(ANN, new Totals(1, 2, 0, 0))));

    shares.check(5 + 3 * PERIOD_NS);
    assertThat(traffic.report().clients()).isEmpty();
  }

  @Test
  void threadsThatShareAHolderLoseNoCounts() {
    IntStream.range(0, 200_000).parallel().forEach(i -> ann.countSent(1));

    assertThat(traffic.report().clients()).containsOnly(entry(ANN, new Totals(0, 0, 200_000, 0)));
  }

  @Test
  void clientsBeyondTheLimitShareOneRow() {
    ann.countRequest(0);
    for (int i = 1; i < MAX_COUNTERS + 100; i++) {
      shares.connect("host" + i, 1).countRequest(0);
    }
    shares.connect("10.0.0.1", 2).withUser("ann").countRequest(0);

    Map<Client, Totals> clients = traffic.report().clients();
    assertThat(clients.size()).isEqualTo(MAX_COUNTERS + 1);
    assertThat(clients.get(ClientTraffic.OTHERS)).isEqualTo(new Totals(100, 0, 0, 0));
    assertThat(clients.get(ANN)).isEqualTo(new Totals(2, 0, 0, 0));
  }

  @Test
  void countingAllocatesNothing() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    ann.countRequest(1);
    long before = threads.getCurrentThreadAllocatedBytes();
    for (int i = 0; i < 10_000; i++) {
      ann.countRequest(1);
      ann.countSent(1);
    }
    assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(1_000);
  }
}
