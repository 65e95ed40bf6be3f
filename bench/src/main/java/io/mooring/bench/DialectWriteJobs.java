package io.mooring.bench;

import io.mooring.bench.DialectBench.Server;
import io.mooring.bench.load.DialectWrites;
import io.mooring.bench.load.EndingSessions;
import io.mooring.bench.load.HttpCalls;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.OtherRegistry;
import io.mooring.bench.report.Metric;
import io.mooring.bench.report.Unit;
import io.mooring.bench.target.ProcessUsage;
import java.io.IOException;
import java.util.List;
import java.util.function.LongSupplier;

/** The writes of a {@link DialectBench}: Eureka's registrations, or Consul's puts and sessions. */
final class DialectWriteJobs {

  /** A batch of registrations has this multiple of the instances that stay registered. */
  private static final int BATCH_FACTOR = 10;

  private final OtherRegistry protocol;
  private final BenchOptions options;
  private final WarmUp warmUp;
  private final int instances;
  private final int batchSize;

  private final Metric firstRegistrations;
  private final Metric registrations;
  private final Metric puts =
      new Metric(
          "KV puts",
          "of %d bytes to %,d keys, from 64 connections"
              .formatted(DialectWrites.VALUE_BYTES, DialectWrites.KEYS),
          Unit.PER_SECOND,
          true);
  private final Metric cpu =
      new Metric("CPU time of a write", "in the warm server", Unit.MICROSECONDS, false);
  private final Metric lastLock;

  DialectWriteJobs(OtherRegistry protocol, BenchOptions options, WarmUp warmUp, int instances) {
    this.protocol = protocol;
    this.options = options;
    this.warmUp = warmUp;
    this.instances = instances;
    this.batchSize = BATCH_FACTOR * instances;
    this.firstRegistrations =
        new Metric(
            "First registrations",
            "of %,d instances on a new server, from 64 connections".formatted(batchSize),
            Unit.PER_SECOND,
            true);
    this.registrations =
        new Metric(
            "Registrations",
            "of %,d new instances at a time on a warm server".formatted(batchSize),
            Unit.PER_SECOND,
            true);
    this.lastLock =
        new Metric(
            "Last lock free",
            "after %,d sessions with a lock each have expired together".formatted(instances),
            Unit.MICROSECONDS,
            false);
  }

  List<Metric> metrics() {
    return List.of(firstRegistrations, registrations, puts, cpu, lastLock);
  }

  void warmUp(Server server) throws IOException {
    String target = server.name() + " (writes)";
    LongSupplier compilerMs = () -> ProcessUsage.compilerMs(server.processes());
    try (DialectWrites writes = new DialectWrites(server.port())) {
      if (protocol == OtherRegistry.CONSUL) {
        warmUp.run(target, compilerMs, trend -> writes.put(untilWarm(trend)));
      } else {
        // The two batches take turns, at different rates.
        List<List<byte[]>> batches =
            List.of(
                writes.registrations(protocol, instances, batchSize),
                writes.deregistrations(protocol, instances, batchSize));
        warmUp.runForLongestTime(
            target, compilerMs, trend -> writes.repeat(batches, untilWarm(trend)));
      }
    }
  }

  private Load.Progress untilWarm(Load.Progress trend) {
    return (elapsed, count) -> trend.mayStop(elapsed, count) || elapsed >= options.warmUpSeconds();
  }

  /** Measures one round on a warm server. */
  void measure(HttpCalls calls, Server server) throws IOException {
    if (protocol == OtherRegistry.EUREKA) {
      register(server);
    } else {
      put(server);
      long lateNs = new EndingSessions(calls, server.port(), instances).run();
      lastLock.add(server.name(), lateNs / 1e3);
    }
  }

  /** Measures a server that has just started. */
  void measureNew(Server server) throws IOException {
    try (DialectWrites writes = new DialectWrites(server.port())) {
      double seconds = writes.send(writes.registrations(protocol, instances, batchSize));
      firstRegistrations.add(server.name(), batchSize / seconds);
    }
  }

  /** Each batch is deregistered outside the measured time, so that its instances are new again. */
  private void register(Server server) throws IOException {
    try (DialectWrites writes = new DialectWrites(server.port())) {
      List<byte[]> batch = writes.registrations(protocol, instances, batchSize);
      List<byte[]> removals = writes.deregistrations(protocol, instances, batchSize);
      double seconds = 0;
      long usedMs = 0;
      long count = 0;
      while (seconds < options.seconds()) {
        long beforeMs = cpuMs(server);
        seconds += writes.send(batch);
        usedMs += cpuMs(server) - beforeMs;
        count += batchSize;
        writes.send(removals);
      }
      registrations.add(server.name(), count / seconds);
      cpu.add(server.name(), 1e3 * usedMs / count);
    }
  }

  private void put(Server server) throws IOException {
    try (DialectWrites writes = new DialectWrites(server.port())) {
      long beforeMs = cpuMs(server);
      long startNs = System.nanoTime();
      long count = writes.put((elapsed, sent) -> elapsed >= options.seconds());
      puts.add(server.name(), 1e9 * count / (System.nanoTime() - startNs));
      cpu.add(server.name(), 1e3 * (cpuMs(server) - beforeMs) / count);
    }
  }

  private static long cpuMs(Server server) {
    return ProcessUsage.of(server.processes()).cpuMs();
  }
}
