package io.mooring.bench;

import io.mooring.bench.load.CompatibilityApiLoad;
import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.report.Metric;
import io.mooring.bench.support.Text;
import io.mooring.bench.target.RegistryServer;
import io.mooring.loadclient.RegistryProtocol;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;

/** Measures heartbeats, lists and registrations through the Eureka API. */
@Command(
    name = "eureka",
    header = "Eureka API: heartbeats, lists, registrations and memory",
    description =
        "Measures one member through the Eureka API. To compare with Eureka, pass its server jar as"
            + " --peer and set --warm-up 90s. Uses lmdb unless --engines is set.")
final class EurekaBench extends CompatibilityApiBench {

  private static final RegistryProtocol EUREKA = RegistryProtocol.EUREKA;

  /** Size of a registration batch, as a multiple of the instances that stay registered. */
  private static final int BATCH_FACTOR = 10;

  private final Metric firstRegistrations =
      metrics.rate("First registrations", "on a new server, 64 connections");
  private final Metric registrations =
      metrics.rate("Registrations", "new instances, on a warm server");
  private final Metric writeCpu = declareWriteCpu();

  EurekaBench(WorkloadContext context) {
    super(EUREKA, context);
  }

  private int batchSize() {
    return BATCH_FACTOR * instances;
  }

  @Override
  void awaitLists(HttpCalls calls, int port) throws IOException {
    awaitList(calls, port, 0, instances);
  }

  @Override
  void measure(Turn turn) throws IOException {
    super.measure(turn);
    if (isSelected(Job.WRITES)) {
      try (HttpCalls calls = new HttpCalls(1)) {
        rounds.forEach("eureka: new servers,", turn.name, round -> measureNewServers(calls, turn));
      }
    }
  }

  /** Starts one server at a time, and measures it as soon as it has accepted one registration. */
  private void measureNewServers(HttpCalls calls, Turn turn) throws IOException {
    int port = RegistryServer.freePort();
    try (ConnectedTarget member = startMember(turn, port)) {
      measureNew(calls, new Server(turn.name, port, member.processes()));
    }
    try (RegistryServer peer = startPeerIfConfigured()) {
      if (peer != null) {
        measureNew(calls, serverOf(peer));
      }
    }
  }

  private void measureNew(HttpCalls calls, Server server) throws IOException {
    awaitReady(calls, server.port());
    try (CompatibilityApiLoad writes = new CompatibilityApiLoad(server.port())) {
      double elapsed = writes.send(writes.registrations(EUREKA, instances, batchSize()));
      firstRegistrations.add(server.name(), batchSize() / elapsed);
    }
  }

  @Override
  void warmUpWrites(Server server) throws IOException {
    try (CompatibilityApiLoad writes = new CompatibilityApiLoad(server.port())) {
      // The two batches alternate at different rates, so throughput shows no usable trend.
      List<List<byte[]>> batches =
          List.of(
              writes.registrations(EUREKA, instances, batchSize()),
              writes.deregistrations(EUREKA, instances, batchSize()));
      warmUp.runForMaxTime(
          server.name() + " (writes)",
          server::compilerMs,
          trend -> writes.repeat(batches, untilWarm(trend)));
    }
  }

  /**
   * Deregisters each batch outside the timed section, so that every registration is of a new
   * instance.
   */
  @Override
  void measureWrites(HttpCalls calls, Server server) throws IOException {
    try (CompatibilityApiLoad writes = new CompatibilityApiLoad(server.port())) {
      List<byte[]> batch = writes.registrations(EUREKA, instances, batchSize());
      List<byte[]> removals = writes.deregistrations(EUREKA, instances, batchSize());
      double elapsed = 0;
      double usedMs = 0;
      long count = 0;
      while (elapsed < seconds) {
        double beforeMs = server.cpuMs();
        elapsed += writes.send(batch);
        usedMs += server.cpuMs() - beforeMs;
        count += batchSize();
        writes.send(removals);
      }
      registrations.add(server.name(), count / elapsed);
      writeCpu.add(server.name(), 1e3 * usedMs / count);
    }
  }

  @Override
  String describeApi() {
    return Text.format(
        "Each list returns the whole registry. Instances register in batches of %,d.", batchSize());
  }
}
