package io.mooring.it.dialect;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.Command;
import io.mooring.base.HealthWarnings;
import io.mooring.base.LimitWarnings;
import io.mooring.base.MemoryAccount;
import io.mooring.base.MemoryLedger;
import io.mooring.catalogue.Catalogue;
import io.mooring.catalogue.control.CatalogueService;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.catalogue.store.Transactions;
import io.mooring.config.DialectFlags;
import io.mooring.config.DialectSettings;
import io.mooring.config.catalogue.Source;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.DialectMeter;
import io.mooring.dialect.DialectServer;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.eventloop.Clock;
import io.mooring.eventloop.Loop;
import io.mooring.eventloop.SlowReaders;
import io.mooring.eventloop.VertxLoop;
import io.mooring.health.ProbePolicy;
import io.mooring.machine.lease.Lease;
import io.mooring.net.dial.HostResolver;
import io.mooring.net.http.DirectConsensus;
import io.mooring.net.http.MemberFixture;
import io.mooring.net.http.WireFixture;
import io.mooring.registry.api.CatalogueRoutes;
import io.mooring.registry.api.RegistrationHandlers;
import io.mooring.registry.leader.TaskAssignment;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.HttpPipeline;
import io.mooring.registry.web.HttpTraffic;
import io.mooring.registry.web.WebApi;
import io.mooring.service.ServiceFactory;
import io.mooring.service.leader.RenewalForwarder;
import io.mooring.service.local.LocalClient;
import io.mooring.testing.JsonClient;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.ext.web.Router;
import java.net.URI;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/**
 * The Eureka, Consul and JSON APIs of a follower without Raft or background tasks. Every step that
 * would need another member waits until the test completes it: {@code read}, {@code txn}, {@code
 * grant}, {@code revoke} and {@code renew}. Steps that wait together share a round trip.
 */
final class SteppedRegistry implements AutoCloseable {

  static final long LEADER_ID = 0x20;

  private record Step(String name, Runnable proceed) {}

  final MemberFixture member;
  final DirectConsensus consensus;

  /** Whether the leader responds to renewals with an error. */
  volatile boolean renewalsFail;

  /** The names of all steps so far. */
  final List<String> history = new CopyOnWriteArrayList<>();

  private final Catalogue catalogue;
  private final WireFixture wire;
  private final JsonClient http;
  private final List<Step> waiting = new ArrayList<>();
  private boolean holding;

  SteppedRegistry(Path directory) throws Exception {
    member = new MemberFixture(directory);
    consensus = member.consensus;
    consensus.leader(LEADER_ID);
    consensus.gate((command, proceed) -> arrived(nameOf(command), proceed));
    member.peers.renewals = this::renew;
    catalogue =
        new Catalogue(
            new Catalogue.Settings(Source.DEFAULTS, 64 << 20, 0, ""),
            new MemoryAccount(64 << 20),
            consensus::view,
            () -> 1_000,
            "catalogue");
    catalogue.start(consensus::addEventSink);
    MemberFixture.await(() -> catalogue.view().loaded());
    wire =
        new WireFixture(1, (routes, loop) -> {}, (router, loop) -> add(router, (VertxLoop) loop));
    http = new JsonClient(wire.port()).with("Content-Type", "application/json");
  }

  private void add(Router router, VertxLoop loop) {
    ServiceFactory.Core core = member.services.createCore(loop);
    LocalClient client = member.services.localClient(core);
    RenewalForwarder leases = member.services.renewalForwarder(loop);
    InstanceRegistrar registrar =
        new InstanceRegistrar(
            loop, consensus, catalogue, core.access(), new Transactions(client), leases, 2);
    CatalogueService service =
        new CatalogueService(MemberFixture.INFO, consensus, core.access(), leases);
    HostResolver resolver = HostResolver.SYSTEM;
    ProbePolicy policy =
        new ProbePolicy(List.of(), Set.of(), () -> consensus.view().members(), resolver);
    HttpMemory memory = new HttpMemory(new MemoryLedger(256 << 20));
    HttpPipeline.Components pipeline =
        new HttpPipeline.Components(
            loop,
            core.access(),
            member.administration.credentialCache(),
            memory,
            new HttpTraffic(),
            new SlowReaders(loop),
            null);
    RegistrationHandlers registrations =
        new RegistrationHandlers(loop, catalogue, service, registrar, policy);
    new CatalogueRoutes(
            pipeline, true, () -> new CatalogueRoutes.Handlers(null, null, registrations))
        .addTo(router);

    RegistryAccess.Shared shared =
        new RegistryAccess.Shared(
            Clock.SYSTEM,
            consensus,
            null,
            catalogue,
            policy,
            Dialect.undrainers(),
            member.readers,
            new LimitWarnings(new HealthWarnings()));
    StoreAccess store = new StoreAccess(loop, consensus, core.access(), client, core.lease());
    TaskAssignment duties = new TaskAssignment(MemberFixture.INFO.memberId(), consensus::status);
    for (DialectFlags flags : ServiceLoader.load(DialectFlags.class)) {
      String name = flags.name();
      Map<String, String> options =
          flags.options().stream()
              .collect(toMap(DialectFlags.Option::name, DialectFlags.Option::defaultValue));
      DialectSettings settings =
          new DialectSettings(name, URI.create("http://127.0.0.1:0"), "default", options);
      DialectLoop ofDialect =
          new DialectLoop(
              loop,
              false,
              new DialectLoop.Shared(
                  name, catalogue, member.readers, resolver, duties, new DialectMeter()));
      WebApi api =
          Dialect.named(name)
              .open(new Dialect.Settings(settings, memory))
              .create(new RegistryAccess(name, loop, shared, service, registrar, store), ofDialect);
      router
          .route(name.equals("consul") ? "/v1/*" : "/eureka/*")
          .handler(new DialectServer(name, ofDialect, api, pipeline));
    }
  }

  private static String nameOf(@Nullable Command command) {
    if (command == null) {
      return "read";
    }
    return command.hasLeaseGrant() ? "grant" : command.hasLeaseRevoke() ? "revoke" : "txn";
  }

  private Future<long[]> renew(Loop loop, long[] ids) {
    Promise<long[]> ttls = loop.promise();
    arrived(
        "renew",
        () -> {
          if (renewalsFail) {
            ttls.fail(EtcdError.TOO_MANY_REQUESTS.exception());
          } else {
            ttls.complete(Arrays.stream(ids).map(this::ttlOf).toArray());
          }
        });
    return ttls.future();
  }

  private long ttlOf(long leaseId) {
    Lease lease = consensus.view().leases().get(leaseId);
    return lease == null ? 0 : lease.ttlSeconds();
  }

  private synchronized void arrived(String name, Runnable proceed) {
    history.add(name);
    if (holding) {
      waiting.add(new Step(name, proceed));
    } else {
      proceed.run();
    }
  }

  /** Sends a request whose steps complete immediately. The body may have single quotes. */
  HttpResponse<String> call(String line, String body) {
    return unheld(() -> send(line, body));
  }

  private <T> T unheld(Supplier<T> work) {
    boolean before = hold(false);
    try {
      return work.get();
    } finally {
      hold(before);
    }
  }

  private synchronized boolean hold(boolean value) {
    boolean before = holding;
    holding = value;
    return before;
  }

  private HttpResponse<String> send(String line, String body) {
    return http.send(line, body.replace('\'', '"'));
  }

  /** Sends a request whose steps wait for {@link #complete}. */
  CompletableFuture<HttpResponse<String>> begin(String line, String body) {
    hold(true);
    return CompletableFuture.supplyAsync(() -> send(line, body), task -> new Thread(task).start());
  }

  /** Waits until exactly these steps are waiting. Their names are separated by spaces. */
  void expect(String steps) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(20))
        .pollInterval(Duration.ofMillis(2))
        .untilAsserted(() -> assertThat(names()).containsExactlyInAnyOrder(steps.split(" ")));
  }

  private synchronized List<String> names() {
    return waiting.stream().map(Step::name).toList();
  }

  /** Completes one round trip, which must consist of exactly these steps. */
  void complete(String steps) {
    if (steps.startsWith("revoke")) {
      // Whether a revoke needs a read is up to Admission, not the registry.
      MemberFixture.await(() -> {
        release("read");
        return names().equals(List.of(steps.split(" ")));
      });
    }
    expect(steps);
    release(steps);
  }

  /** Completes the waiting steps with these names, in the order in which they arrived. */
  synchronized void release(String steps) {
    List<String> names = List.of(steps.split(" "));
    waiting.stream().filter(step -> names.contains(step.name)).forEach(step -> step.proceed.run());
    waiting.removeIf(step -> names.contains(step.name));
  }

  /** Returns the status of a response that needs no further step. */
  int status(CompletableFuture<HttpResponse<String>> response) {
    HttpResponse<String> reply = response.orTimeout(30, TimeUnit.SECONDS).join();
    assertThat(names()).as("further steps; the response was %s", reply.body()).isEmpty();
    return reply.statusCode();
  }

  /** Completes all waiting and further steps, and returns the response. */
  HttpResponse<String> finish(CompletableFuture<HttpResponse<String>> response) {
    synchronized (this) {
      hold(false);
      release(String.join(" ", names()));
    }
    return response.join();
  }

  List<Long> leaseIds() {
    return List.copyOf(consensus.view().leases().ids());
  }

  @Override
  public void close() throws Exception {
    wire.close();
    catalogue.close();
    member.close();
  }
}
