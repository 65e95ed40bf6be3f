package io.mooring.cli.process;

import io.mooring.api.os.TemporaryDirectory;
import io.mooring.bench.client.Connector;
import io.mooring.bench.client.Endpoint;
import io.mooring.bench.load.KeySpace;
import io.mooring.bench.load.Load;
import io.mooring.bench.load.Mix;
import io.mooring.bench.load.Programs;
import io.mooring.bench.load.Recorder;
import io.mooring.bench.load.Registry;
import io.mooring.bench.load.RegistryShape;
import io.mooring.bench.load.Traffic;
import io.mooring.bench.support.Waits;
import io.mooring.bench.target.Production;
import io.mooring.cli.cert.CertCommand;
import io.mooring.member.EmbeddedMember;
import io.mooring.net.tls.TlsProvider;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a trained JVM compile the path of a request before the first client comes. The training
 * tells the JVM which methods will be busy, but it compiles them only once they are called. So a
 * temporary member in the same process takes some requests, and is thrown away.
 *
 * <p>That member has its own directory, ports and metrics, and the log drops the lines of its
 * {@linkplain #THREADS threads}.
 */
final class RequestWarmUp implements EmbeddedMember.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(RequestWarmUp.class);

  private static final String MEMBER = "temporary";

  /** Begins the names of the temporary member's threads. */
  static final String THREADS = "mooring-" + MEMBER + "-";

  /** A slow machine serves its clients rather than finish the requests. */
  enum Length {
    SHORT(1_500, 300, 3),

    /** Enough calls for the optimizing compiler, at the launcher's thresholds. */
    FULL(50_000, 1_000, 5),
    /** A JVM without a training needs thousands of calls to find a method busy. */
    TRAINING(50_000, 6_000, 20);

    private final int requests;
    private final int programs;
    private final int maxSeconds;

    Length(int requests, int programs, int maxSeconds) {
      this.requests = requests;
      this.programs = programs;
      this.maxSeconds = maxSeconds;
    }
  }

  private static final int CLIENTS = 50;
  private static final int PROGRAMS_AT_ONCE = 16;
  private static final RegistryShape SERVICES = RegistryShape.fleet(200);
  private static final RegistryShape DEPLOYED = RegistryShape.fleet(20);
  private static final RegistryShape NORMAL = RegistryShape.manyServices(40, 4, 4);
  private static final int NORMAL_RATE = 1_000;
  private static final int NORMAL_IN_FLIGHT = 8;
  private static final KeySpace KEYS = KeySpace.of(500, 256, CLIENTS);
  private static final String MIX = "put=6,compare-and-put=2,get=3,range-10=1,lease=1,renew-each=1";
  private static final long MEMORY_BYTES = EmbeddedMember.MIN_MEMORY_BYTES;

  /** A plug-in may keep its data outside its directory, so it is not opened twice. */
  private static final Set<String> DISK_ENGINES = Set.of("lmdb", "rocksdb");

  private final Length length;
  private final BooleanSupplier hasTime;

  private RequestWarmUp(Length length, BooleanSupplier hasTime) {
    this.length = length;
    this.hasTime = hasTime;
  }

  /**
   * Runs the warm-up, and blocks. A member serves as well without it, so it never fails.
   *
   * @param tls with it, the requests use TLS and a login, and programs come and go; or null
   * @param hasTime the warm-up ends as soon as this is false
   */
  static void run(
      String engine, @Nullable TlsProvider tls, Length length, BooleanSupplier hasTime) {
    if (!hasTime.getAsBoolean()) {
      return;
    }
    LOG.info(
        "warming up the JVM with up to {} s of requests before opening the client ports"
            + " (MOORING_WARM_UP=off skips this)",
        length.maxSeconds);
    try (TemporaryDirectory certificates = TemporaryDirectory.create("mooring-warm-up-")) {
      Production security =
          tls != null
              ? new Production(CertCommand.forLoopback(certificates.path().resolve("certs")))
              : null;
      new RequestWarmUp(length, hasTime).run(engine, tls, security);
    } catch (IOException | RuntimeException e) {
      LOG.debug("warm-up failed", e);
    }
  }

  private void run(String engine, @Nullable TlsProvider tls, @Nullable Production security)
      throws IOException {
    EmbeddedMember member =
        new EmbeddedMember(
            EmbeddedMember.settings(flags(engine, tls, security)),
            EmbeddedMember.resources(MEMORY_BYTES, 1),
            this);
    try (Connector connector =
        new Connector(1, security == null ? Connector.Credentials.NONE : security.user())) {
      member.start().join();
      Endpoint address = Endpoint.parse(member.config().urls().listenClient().get(0).toString());
      if (security == null) {
        sendRequests(connector, address);
      } else {
        Production.logIn(address, connector.with(security.root()), connector);
        sendRequestsBesideFleet(
            connector, tls == TlsProvider.JDK ? connector : security.forCrowd(connector), address);
      }
    } finally {
      member.close(false);
    }
  }

  /** The temporary member is in no ledger, so twice its budget must be free. */
  static boolean fitsHeap() {
    Runtime jvm = Runtime.getRuntime();
    return jvm.maxMemory() - jvm.totalMemory() + jvm.freeMemory() > 2 * MEMORY_BYTES;
  }

  private static Map<String, String> flags(
      String engine, @Nullable TlsProvider tls, @Nullable Production security) {
    Map<String, String> flags = new HashMap<>();
    flags.put("name", MEMBER);
    flags.put("storage-engine", DISK_ENGINES.contains(engine) ? engine : "memory");
    flags.put("auto-compaction-retention", "500ms");
    if (tls != null && security != null) {
      flags.put(TlsProvider.FLAG, tls.name());
      flags.put("listen-client-urls", "https://127.0.0.1:0");
      flags.put("cert-file", security.certificates().resolve("server.crt").toString());
      flags.put("key-file", security.certificates().resolve("server.key").toString());
      flags.put("bcrypt-cost", "4");
    }
    return flags;
  }

  /**
   * When another member stops or dies, all its clients connect at once, within their TTL.
   *
   * @param withJdk for a deploy, which so also warms up the TLS that members use with each other
   */
  private void sendRequestsBesideFleet(Connector withJdk, Connector crowd, Endpoint member)
      throws IOException {
    IntPredicate more =
        Waits.during(length.maxSeconds)
            .and(number -> number < length.programs && hasTime.getAsBoolean());
    try (Programs programs = new Programs(crowd, List.of(member), SERVICES, PROGRAMS_AT_ONCE);
        Registry registry = new Registry(withJdk, List.of(member), DEPLOYED)) {
      CompletableFuture<Integer> started = programs.start(more);
      CompletableFuture<Integer> replaced =
          registry
              .watch()
              .thenCompose(watching -> registry.register())
              .thenCompose(registered -> registry.replaceAtOnce(more));
      sendRequests(crowd, member);
      Waits.await(Waits.all(List.of(started, replaced)), length.maxSeconds);
      LOG.debug(
          "warm-up ran {} client startups and {} replacements", started.join(), replaced.join());
    }
  }

  /** Sends requests in bulk, along with normal traffic. Closing the registry ends that traffic. */
  private void sendRequests(Connector connector, Endpoint member) throws IOException {
    try (Load load = Load.connect(connector, List.of(member), KEYS, CLIENTS, 1);
        Registry registry = new Registry(connector, List.of(member), NORMAL)) {
      var unused =
          registry
              .register()
              .thenRun(() -> new Traffic(registry).start(NORMAL_RATE, NORMAL_IN_FLIGHT));
      load.prepare(1);
      Recorder phase =
          load.run(
              Mix.parse(MIX, KEYS),
              0,
              length.maxSeconds,
              (seconds, answered) -> answered >= length.requests || !hasTime.getAsBoolean());
      LOG.debug(
          "warm-up received {} responses; failures: {}", phase.succeededCalls(), phase.failures());
    }
  }

  @Override
  public void failed(EmbeddedMember.Fault fault) {
    // Its requests fail, which ends the warm-up.
  }

  @Override
  public void removed() {
    // It has no cluster that could remove it.
  }
}
