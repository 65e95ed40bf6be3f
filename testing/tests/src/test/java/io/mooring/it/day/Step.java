package io.mooring.it.day;

import static io.mooring.it.day.Day.FOLLOWER;
import static io.mooring.it.day.Day.LEADER;
import static io.mooring.it.day.Day.REMOTE;
import static io.mooring.it.day.Day.VOTERS;
import static io.mooring.it.day.Day.await;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.mooring.api.testing.Volume;
import io.mooring.cli.Terminal;
import io.mooring.client.BlockingClient;
import io.mooring.client.Bytes;
import io.mooring.client.Delete;
import io.mooring.client.Discovery;
import io.mooring.client.Get;
import io.mooring.client.KeyValue;
import io.mooring.client.MooringClient;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.client.Txn;
import io.mooring.client.Watch;
import io.mooring.client.WatchEvent;
import io.mooring.client.Watcher;
import io.mooring.it.day.Api.Instance;
import io.mooring.it.day.Condition.Operation;
import io.mooring.testing.CatalogueClient;
import io.mooring.testing.JsonClient;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/**
 * What applications and operators do, in order. A step checks its results, and declares any bulk
 * data that members must exchange for it with {@link Day#expectWrite} or {@link Day#expectBytes}.
 * Later steps run even if it fails.
 */
@SuppressWarnings("try") // some resources only have to stay open
enum Step {

  /** Registers an instance through each API of each voting member. */
  REGISTER {
    @Override
    void run(Day day) {
      for (Api api : day.enabled(Api.REGISTERING)) {
        VOTERS.forEach(member -> day.pay.add(register(day, api, member, "pay", ALL_DAY)));
      }
      assertThat(day.store(LEADER).instances("pay")).hasSameSizeAs(day.pay);
    }
  },

  /** Every API of every member lists all instances, and so does a client with all endpoints. */
  LIST {
    @Override
    void run(Day day) {
      VOTERS.forEach(member -> awaitListed(day, member));
      try (MooringClient client = day.connect(day.endpoints(), ALL_DAY)) {
        assertThat(client.blocking().instances("pay")).hasSameSizeAs(day.pay);
      }
      assertThat(day.mooring(day.endpoints(), "services pay -w json")).hasLineCount(day.pay.size());
      if (day.serves(Api.CATALOG)) {
        String request = "GET /catalogue/v1/prometheus?namespace=*&service=pay";
        assertThat(new JsonArray(Api.send(day.http(day.url(LEADER)), request, "")))
            .hasSameSizeAs(day.pay);
      }
    }
  },

  /** Once one member has acknowledged a write, the others reflect it. */
  READ_AFTER_WRITE {
    @Override
    void run(Day day) {
      for (int writer : VOTERS) {
        for (int reader : VOTERS) {
          String value = "from m" + writer + " to m" + reader;
          day.store(writer).put("/config/greeting", value);
          assertThat(day.store(reader).get("/config/greeting").map(KeyValue::value))
              .contains(Bytes.of(value));
          long lease = grant(day, writer, ALL_DAY);
          if (reader == LEADER) { // as in etcd, a follower lists the leases that it has applied
            assertThat(BlockingClient.await(day.client(reader).leases().list()))
                .as("leases " + value)
                .contains(lease);
          }
          BlockingClient.await(day.client(reader).leases().revoke(lease));
        }
      }
    }
  },

  /** Watchers on each member see instances arrive and leave, once and in order. */
  WATCH {
    @Override
    void run(Day day) {
      for (int member : VOTERS) {
        List<WatchEvent> events = new CopyOnWriteArrayList<>();
        try (Watcher watcher = watch(day, member, "/services/mail/", events);
            Discovery discovery = day.store(member).discover("mail")) {
          List<Api> apis = day.enabled(Api.REGISTERING);
          List<Instance> instances =
              apis.stream()
                  .map(api -> register(day, api, (member + 1) % 3, "mail", ALL_DAY))
                  .toList();
          await("discovery").until(discovery::instances, all -> all.size() == apis.size());
          instances.forEach(instance -> instance.deregister().run());
          await("discovery").until(discovery::instances, List::isEmpty);
          await("events").until(() -> events, all -> all.size() >= 2 * apis.size());
          List<Bytes> keys = events.stream().map(WatchEvent::key).distinct().toList();
          assertThat(keys).hasSameSizeAs(apis);
          assertThat(events.stream().map(event -> event.type() + " " + event.key()))
              .containsExactlyElementsOf(
                  Stream.of("PUT ", "DELETE ")
                      .flatMap(type -> keys.stream().map(key -> type + key))
                      .toList());
        }
      }
    }
  },

  /**
   * Every API of every member responds to a heartbeat before the leader has counted it, and the
   * leader then does.
   */
  RENEW_LOCALLY {
    @Override
    void run(Day day) {
      if (!day.serves(Api.CATALOG)) {
        return; // without the catalog, no lease is a registration
      }
      for (int member : VOTERS) {
        Map<Api, Instance> instances = new EnumMap<>(Api.class);
        for (Api api : day.enabled(Api.REGISTERING)) {
          instances.put(
              api,
              api == Api.GRPC
                  ? registerWithoutSession(day, member)
                  : register(day, api, member, "local", DELEGATED_TTL));
        }
        try {
          instances.values().forEach(instance -> instance.renew().run());
          instances.forEach((api, instance) -> awaitLocalRenewal(day, api, member, instance));
        } finally {
          instances.values().forEach(instance -> instance.deregister().run());
        }
      }
    }

    // A session would renew the lease on its own schedule.
    private Instance registerWithoutSession(Day day, int member) {
      int port = day.nextInstancePort();
      long lease = grant(day, member, DELEGATED_TTL);
      day.expectWrite(member, 2_000);
      day.store(member)
          .execute(Put.of(Api.key("local", port), Api.value("local", port)).withLease(lease));
      return new Instance(
          port,
          () -> BlockingClient.await(day.client(member).leases().renew(lease)),
          () -> BlockingClient.await(day.client(member).leases().revoke(lease)));
    }

    private void awaitLocalRenewal(Day day, Api api, int member, Instance instance) {
      AtomicLong before = new AtomicLong();
      await("a local renewal in %s of m%s".formatted(api, member))
          .until(() -> {
            before.set(renewals(day));
            instance.renew().run();
            return renewals(day) == before.get();
          });
      await("the report of that renewal").until(() -> renewals(day) > before.get());
    }

    private long renewals(Day day) {
      return (long) day.metrics(LEADER).total("etcd_debugging_lease_renewed_total");
    }
  },

  /**
   * Instances renew through every API of both followers, which also forward large writes. They
   * outlive an instance with the same TTL that registers after them and never renews.
   */
  RENEW_UNDER_WRITE_LOAD {
    @Override
    void run(Day day) throws InterruptedException {
      List<WatchEvent> events = new CopyOnWriteArrayList<>();
      List<Instance> instances = new ArrayList<>();
      List<Future<?>> tasks = new ArrayList<>();
      ScheduledExecutorService clients = new ScheduledThreadPoolExecutor(16);
      try (Watcher watcher = watch(day, LEADER, "/services/worker/", events)) {
        for (int member : List.of(FOLLOWER, REMOTE)) {
          for (Api api : day.enabled(Api.REGISTERING)) {
            Instance instance = register(day, api, member, "worker", TTL);
            instances.add(instance);
            tasks.add(clients.scheduleWithFixedDelay(instance.renew(), 0, 1, TimeUnit.SECONDS));
          }
        }
        Runnable writes =
            () -> Stream.of(FOLLOWER, REMOTE).forEach(by -> put(day, by, "/jobs/state", 100_000));
        tasks.add(clients.scheduleWithFixedDelay(writes, 0, 200, TimeUnit.MILLISECONDS));
        int crashed = day.nextInstancePort();
        String key = Api.key("worker", crashed);
        day.store(LEADER)
            .execute(Put.of(key, Api.value("worker", crashed)).withLease(grant(day, LEADER, TTL)));
        await("expiry").until(() -> deletedKeys(events).contains(key));
        for (Future<?> task : tasks) {
          if (task.isDone()) { // a periodic task ends only by failing
            assertThat(task).succeedsWithin(Duration.ZERO);
          }
        }
        assertThat(deletedKeys(events)).as("expired instances").containsExactly(key);
      } finally {
        clients.shutdown();
        assertThat(clients.awaitTermination(1, TimeUnit.HOURS)).isTrue();
        instances.forEach(instance -> instance.deregister().run());
      }
    }
  },

  /** A large service is deployed and deleted. Every member's catalog reports the changes. */
  READ_CHANGES {
    @Override
    void run(Day day) {
      for (int batch = 0; batch < BATCH_INSTANCES / 100; batch++) {
        Op<?>[] puts =
            IntStream.generate(day::nextInstancePort)
                .limit(100)
                .mapToObj(port -> Put.of(Api.key("batch", port), Api.value("batch", port)))
                .toArray(Op<?>[]::new);
        day.store(LEADER).execute(Txn.of(puts));
        day.expectWrite(LEADER, 100 * 120);
      }
      assertThat(day.store(LEADER).execute(Delete.prefix("/services/batch/")).deleted())
          .isEqualTo(BATCH_INSTANCES);
      if (!day.serves(Api.CATALOG)) {
        return;
      }
      // Each member may compare its departures with those of each other member.
      day.forEachPair((from, to) -> day.expectBytes(DEPARTURES_BYTES));
      for (int member : VOTERS) {
        CatalogueClient catalog = new CatalogueClient(day.http(day.url(member)));
        try (CatalogueClient.Lines stream = catalog.watch("service=cart")) {
          assertThat(stream.next().getString("type")).isEqualTo("progress");
          Instance cart = register(day, Api.CATALOG, (member + 1) % 3, "cart", ALL_DAY);
          assertThat(stream.nextChange()).isEqualTo("arrived i" + cart.port());
          cart.deregister().run();
          assertThat(stream.nextChange()).isEqualTo("left i" + cart.port());
        }
        assertThat(catalog.each("changes?service=cart&limit=2", "type"))
            .containsExactly("left", "arrived");
      }
      for (int member : day.members()) {
        if (!day.prevents(Operation.QUERY_PEERS)) {
          // The first request starts copying all departures, and waits only 2 s for them.
          CatalogueClient catalog = new CatalogueClient(day.http(day.url(member)));
          await("departures of the other members")
              .until(() ->
                  catalog
                      .get("changes?departed=true&limit=1")
                      .getJsonArray("unresponsive")
                      .isEmpty());
        }
        assertDepartures(day, List.of(day.url(member)));
      }
    }
  },

  /** Runs the commands of the diagnosis guide against all endpoints, and against each member. */
  DIAGNOSE {
    @Override
    void run(Day day) {
      assertAll(
          Stream.concat(
                  Stream.of(day.endpoints()), VOTERS.stream().map(each -> List.of(day.url(each))))
              .flatMap(endpoints -> diagnose(day, endpoints)));
    }

    private Stream<Executable> diagnose(Day day, List<String> endpoints) {
      Executable status =
          () ->
              assertThat(day.mooring(endpoints, "status"))
                  .contains(day.members().stream().map(member -> "m" + member).toList())
                  .contains("leader");
      Executable departed = () -> assertDepartures(day, endpoints);
      Executable top = () -> assertThat(day.survey(endpoints, "top")).contains("127.0.0.1");
      Executable du =
          () ->
              assertThat(day.mooring(endpoints, "du /services/"))
                  .containsPattern("/services/pay/ +" + day.pay.size() + " ");
      return day.serves(Api.GATEWAY)
          ? Stream.of(status, departed, top, du)
          : Stream.of(status, departed);
    }
  },

  /** Every member enforces a quota, and lets its team delete keys and write again. */
  LIMIT_A_TEAM {
    @Override
    void run(Day day) {
      String root = "/namespaces/team/";
      day.mooring(day.endpoints(), "auth namespace team");
      day.mooring(day.endpoints(), "quota set -n team --keys 1");
      day.mooring(day.endpoints(), "quota set -n team /second --writes 100"); // lifts no limit
      for (int member : VOTERS) {
        BlockingClient store = day.store(member);
        assertThat(store.get(root + "first")).isEmpty(); // waits for the previous delete
        store.put(root + "first", "1");
        assertThatThrownBy(() -> store.put(root + "second", "2"))
            .hasMessageContaining("the quota of namespace team: 1 of 1 keys used");
        store.delete(root + "first");
      }
      if (day.serves(Api.GATEWAY)) {
        assertThat(day.mooring(day.endpoints(), "quota")).contains("namespace team");
      }
      day.mooring(day.endpoints(), "quota delete -n team");
      day.mooring(day.endpoints(), "quota delete -n team /second");
      day.mooring(day.endpoints(), "role delete namespace:team");
    }
  },

  /** A caller finds a service in the namespace of a team that starts later. */
  CALL_ANOTHER_TEAM {
    @Override
    void run(Day day) {
      String key = "/namespaces/billing/services/ledger/a";
      try (Discovery ledger = day.store(REMOTE).discover("ledger.service.billing.ns.mooring")) {
        assertThatThrownBy(ledger::instances).hasMessageContaining("namespace billing");
        day.store(FOLLOWER).put(key, "{\"Addr\":\"127.0.0.1:1\"}");
        await("discovery").ignoreExceptions().until(ledger::instances, all -> all.size() == 1);
      }
      day.store(FOLLOWER).delete(key);
    }
  },

  /** One command removes a team's keys, leases, quota, role and user. */
  OFFBOARD_A_TEAM {
    @Override
    void run(Day day) {
      Stream.of(
              "user add gone --no-password",
              "auth namespace gone --grant gone",
              "quota set -n gone --keys 9")
          .forEach(command -> day.mooring(day.endpoints(), command));
      long lease = grant(day, REMOTE, ALL_DAY);
      day.store(REMOTE).execute(Put.of("/namespaces/gone/job", "").withLease(lease));
      // A follower needs a new connection to ask the leader for a lease's keys.
      List<String> endpoints =
          day.prevents(Operation.QUERY_PEERS) ? List.of(day.url(LEADER)) : day.endpoints();
      assertThat(
              new Terminal().output("namespace delete gone --confirm gone", day.options(endpoints)))
          .contains("keys: 1", "leases: 1", "quotas: namespace gone", "users: gone");
      assertThat(BlockingClient.await(day.client(LEADER).leases().get(lease))).isEmpty();
      assertThat(new Terminal().run("namespace delete gone", day.options(day.endpoints())))
          .isEqualTo(3);
    }
  },

  /** A Eureka service and its canary share a VIP, under which callers find both. */
  SHARE_A_VIP {
    @Override
    void run(Day day) {
      if (!day.serves(Api.EUREKA)) {
        return;
      }
      List<Instance> instances =
          List.of(
              register(day, Api.EUREKA, FOLLOWER, "shop", ALL_DAY),
              register(day, Api.EUREKA, REMOTE, "shop-canary", ALL_DAY));
      JsonClient http = day.http(Api.EUREKA.ownUrl(day, LEADER));
      await("the VIP's instances")
          .until(
              () -> Api.send(http, "GET /eureka/vips/shop", ""),
              list -> instances.stream().allMatch(it -> list.contains("\"i" + it.port() + "\"")));
      instances.forEach(instance -> instance.deregister().run());
    }
  },

  /** Only one Consul instance states a weight. Consul and Java clients see the same ratio. */
  WEIGH_INSTANCES {
    @Override
    void run(Day day) {
      if (!day.serves(Api.CONSUL)) {
        return;
      }
      JsonClient http = day.http(Api.CONSUL.ownUrl(day, FOLLOWER) + "/v1/");
      Instance plain = register(day, Api.CONSUL, FOLLOWER, "search", ALL_DAY);
      JsonObject large =
          JsonObject.of("Name", "search", "ID", "large", "Address", "127.0.0.1")
              .put("Port", day.nextInstancePort())
              .put("Weights", JsonObject.of("Passing", 10, "Warning", 1));
      Api.send(http, "PUT agent/service/register", large.encode());
      assertThat(day.store(REMOTE).instances("search"))
          .map(ServiceInstance::weight)
          .containsExactlyInAnyOrder(1, 10);
      assertThat(Api.objects(new JsonArray(Api.send(http, "GET catalog/service/search", ""))))
          .map(entry -> entry.getJsonObject("ServiceWeights").getInteger("Passing"))
          .containsExactlyInAnyOrder(1, 10);
      plain.deregister().run();
      Api.send(http, "PUT agent/service/deregister/large", "");
    }
  },

  /** A Java client learns its region, if there is one, and leaves it only when it must. */
  CALL_LOCAL_INSTANCES {
    @Override
    void run(Day day) {
      ServiceInstance far =
          ServiceInstance.builder("maps", "http://127.0.0.1:1").metadata("region", "asia").build();
      String region = day.regionOf(day.servedBy(FOLLOWER));
      Instance near = register(day, Api.GRPC, FOLLOWER, "maps", ALL_DAY);
      try (Registration registration = day.store(LEADER).register(far);
          Discovery maps = day.store(FOLLOWER).discover("maps")) {
        assertThat(maps.instances())
            .map(ServiceInstance::region)
            .hasSameElementsAs(region.isEmpty() ? List.of("", "asia") : List.of(region));
        near.deregister().run();
        await("failover").until(maps::instances, List.of(far)::equals);
      }
    }
  },

  /** A browser can use localhost, and other clients any name, despite the DNS rebinding check. */
  USE_HOST_NAMES {
    @Override
    void run(Day day) throws IOException {
      if (day.isUnder(Condition.MUTUAL_TLS)) {
        return; // the certificate decides which names work
      }
      String browser = "User-Agent: Mozilla/5.0\r\nAccept-Language: en\r\n";
      assertThat(statusLine(day, "localhost", browser)).contains(" 200 ");
      assertThat(statusLine(day, "127.0.0.1", browser)).contains(" 200 ");
      assertThat(statusLine(day, "mooring.example", "User-Agent: curl/8\r\n")).contains(" 200 ");
      assertThat(statusLine(day, "mooring.example", browser)).contains(" 421 ");
    }

    // Uses a socket, because the JDK's HTTP client doesn't let its caller set the host name.
    private String statusLine(Day day, String host, String headers) throws IOException {
      int port = URI.create(day.url(REMOTE)).getPort();
      String request = "GET /version HTTP/1.1\r\nHost: " + host + ":" + port + "\r\n" + headers;
      try (Socket socket = new Socket("127.0.0.1", port)) {
        socket.getOutputStream().write((request + "\r\n").getBytes(US_ASCII));
        return new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII))
            .readLine();
      }
    }
  },

  /** An etcd file is valid among the variables of a Kubernetes Service, until a key is mistyped. */
  CHECK_SETTINGS {
    @Override
    void run(Day day) throws IOException {
      Path file = day.file("etcd.yml");
      String settings = "name: a\nenable-v2: false\ndata-dir: " + day.file("data") + "\n";
      Terminal terminal =
          new Terminal()
              .environment(
                  Map.of(
                      "MOORING_SERVICE_HOST", "127.0.0.1",
                      "MOORING_PORT", "tcp://127.0.0.1:2379",
                      "ETCD_PORT_2379_TCP_PORT", "2379"));
      Files.writeString(file, settings);
      terminal.output("config check --config-file", file.toString());
      Files.writeString(file, settings.replace("data-dir", "datadir"));
      assertThatThrownBy(() -> terminal.run("config check --config-file", file.toString()))
          .hasMessageContaining("did you mean data-dir?");
    }
  },

  /** Health checks and metrics are always served, and a disabled API never is. */
  PROBE_ROUTES {
    @Override
    void run(Day day) {
      JsonClient http = day.http(day.url(REMOTE));
      Stream.of("/livez", "/readyz", "/health", "/version")
          .forEach(path -> Api.send(http, "GET " + path, ""));
      Map.of(
              "POST /v3/maintenance/status", Api.GATEWAY,
              "POST /diagnostics/usage", Api.GATEWAY,
              "POST /diagnostics/clients", Api.GATEWAY,
              "POST /diagnostics/quotas", Api.GATEWAY,
              "GET /console/", Api.CONSOLE,
              "GET /catalogue/v1/services", Api.CATALOG)
          .forEach((request, api) ->
              assertThat(http.send(request, request.startsWith("GET") ? "" : "{}").statusCode())
                  .as(request)
                  .isEqualTo(day.serves(api) ? 200 : 404));
    }
  },

  /** A member restarts. It fetches only what it missed, and a watch on it resumes. */
  RESTART {
    @Override
    void run(Day day) {
      List<WatchEvent> events = new CopyOnWriteArrayList<>();
      try (Watcher watcher = watch(day, REMOTE, "/config/", events)) {
        day.restartRemote(Operation.RESTART, () -> day.store(FOLLOWER).put("/config/missed", "1"));
        day.store(REMOTE).put("/config/later", "2");
        await("events").until(() -> events, all -> all.size() >= 2);
      }
      assertThat(events)
          .map(event -> event.key().toString())
          .containsExactly("/config/missed", "/config/later");
      assertThat(day.cluster().output(REMOTE)).doesNotContain(SNAPSHOT_INSTALLED);
      awaitListed(day, REMOTE);
      assertDepartures(day, List.of(day.url(REMOTE)));
    }
  },

  /** A member misses more than the Raft log retains, and receives the store exactly once. */
  CATCH_UP_FROM_SNAPSHOT {
    @Override
    void run(Day day) {
      int files = Volume.of(2, 8);
      day.restartRemote(
          Operation.SNAPSHOT,
          () -> {
            compact(day);
            day.pay.remove(0).deregister().run();
            day.pay.add(register(day, Api.GRPC, FOLLOWER, "pay", ALL_DAY));
            IntStream.range(0, files).forEach(i -> put(day, LEADER, "/files/" + i, MEGABYTE));
            IntStream.range(0, 10).forEach(i -> put(day, LEADER, "/files/0", MEGABYTE));
            compact(day);
          });
      day.expectBytes((files + 1L) * MEGABYTE);
      assertThat(day.cluster().output(REMOTE)).containsOnlyOnce(SNAPSHOT_INSTALLED);
      Get all = Get.prefix("/");
      assertThat(day.store(REMOTE).execute(all).keyValues())
          .matches(day.store(LEADER).execute(all).keyValues()::equals, "equals the leader's keys");
      awaitListed(day, REMOTE);
      assertDepartures(day, List.of(day.url(REMOTE)));
    }
  },

  /** The nightly job compares the members, saves and tests a backup, and reclaims disk space. */
  MAINTAIN {
    @Override
    void run(Day day) {
      day.mooring(day.endpoints(), "member hash");
      List<String> options = new ArrayList<>(day.options(day.endpoints()));
      options.removeIf(option -> option.startsWith("--command-timeout")); // a backup has none
      options.add(day.file("backup").toString());
      new Terminal().output("snapshot save", options);
      Terminal restore = new Terminal();
      restore.output(
          "snapshot restore",
          day.file("backup").toString(),
          "--storage-engine=memory",
          "--data-dir=" + day.file("drill"));
      assertThat(restore.err()).contains("the store resumes at revision");
      Terminal defrag = new Terminal();
      int exitCode = defrag.run("defrag --cluster", day.options(day.endpoints()));
      assertThat(defrag.out()).contains(VOTERS.stream().map(day::advertisedUrl).toList());
      // As in etcd, a learner rejects the request.
      assertThat(exitCode).as(defrag.err()).isEqualTo(day.isUnder(Condition.LEARNER) ? 1 : 0);
    }
  },

  /**
   * A region is cut off for longer than a TTL. Its lock expires, but its instances stay, whichever
   * API registered them. Instances that crash in the leader's region measure the time.
   */
  CUT_OFF_A_REGION {
    @Override
    boolean causesTimeouts(Day day) {
      return day.isUnder(Condition.REMOTE_REGION);
    }

    @Override
    void run(Day day) {
      if (!day.isUnder(Condition.REMOTE_REGION)) {
        return;
      }
      int member = day.remoteRegionMember();
      List<WatchEvent> events = new CopyOnWriteArrayList<>();
      ScheduledExecutorService clients = new ScheduledThreadPoolExecutor(8);
      try (Watcher watcher = watch(day, LEADER, "/services/far/", events)) {
        for (Api api : day.enabled(Api.REGISTERING)) {
          Runnable renew = register(day, api, member, "far", TTL).renew();
          var _ = clients.scheduleWithFixedDelay(() -> tryRenew(renew), 0, 1, TimeUnit.SECONDS);
        }
        long lease = grant(day, member, TTL);
        String lock = "/locks/far/" + Long.toHexString(lease);
        day.store(member).execute(Put.of(lock, "").withLease(lease));

        day.net().isolate(day.servedBy(member));
        awaitRegionUp(day, 0);
        String duringCut = awaitCrashedInstance(day, events);
        assertThat(day.store(LEADER).get(lock)).isEmpty();
        day.net().heal(false);
        awaitRegionUp(day, 1);
        String afterCut = awaitCrashedInstance(day, events);

        assertThat(deletedKeys(events)).containsExactly(duringCut, afterCut);
        assertThat(day.mooring(day.endpoints(), "status")).containsPattern("remote +connected");
      } finally {
        clients.shutdownNow();
      }
    }

    private void tryRenew(Runnable renew) {
      try {
        renew.run();
      } catch (RuntimeException | AssertionError duringCut) {
        // The step checks the instance instead.
      }
    }

    private void awaitRegionUp(Day day, int up) {
      await("mooring_region_up " + up)
          .until(() -> day.metrics(LEADER).total("mooring_region_up") == up);
    }

    private String awaitCrashedInstance(Day day, List<WatchEvent> events) {
      int port = day.nextInstancePort();
      String key = Api.key("far", port);
      day.store(LEADER)
          .execute(Put.of(key, Api.value("far", port)).withLease(grant(day, LEADER, TTL)));
      await("expiry").until(() -> deletedKeys(events).contains(key));
      return key;
    }
  };

  private static final Duration ALL_DAY = Duration.ofHours(1);
  private static final Duration TTL = Day.ELECTION_TIMEOUT.multipliedBy(2);
  private static final Duration DELEGATED_TTL = Duration.ofMinutes(1);
  private static final int MEGABYTE = 1_000_000;
  private static final int BATCH_INSTANCES = 800;
  private static final long DEPARTURES_BYTES = BATCH_INSTANCES * 500L;
  private static final String SNAPSHOT_INSTALLED = "installed the Raft snapshot";

  abstract void run(Day day) throws Exception;

  /** Returns whether the step injects a fault that members can detect only with a timeout. */
  boolean causesTimeouts(Day day) {
    return false;
  }

  private static Instance register(Day day, Api api, int member, String service, Duration ttl) {
    day.expectWrite(member, 2_000);
    return api.register(day, member, service, day.nextInstancePort(), ttl);
  }

  private static long grant(Day day, int member, Duration ttl) {
    return BlockingClient.await(day.client(member).leases().grant(ttl)).id();
  }

  /** Writes an incompressible value. */
  private static void put(Day day, int member, String key, int bytes) {
    byte[] value = new byte[bytes];
    new Random(key.hashCode()).nextBytes(value);
    day.expectWrite(member, bytes);
    day.store(member).put(Bytes.of(key), Bytes.of(value));
  }

  private static void compact(Day day) {
    day.store(LEADER).compact(day.store(LEADER).put("/compacted", "").revision());
  }

  /** Collects the events that follow all acknowledged writes. */
  private static Watcher watch(Day day, int member, String prefix, List<WatchEvent> events) {
    long revision = day.store(member).execute(Get.key(prefix)).revision();
    return day.store(member)
        .watch(
            Watch.prefix(prefix).fromRevision(revision + 1),
            update -> events.addAll(update.events()));
  }

  private static List<String> deletedKeys(List<WatchEvent> events) {
    return events.stream()
        .filter(event -> event.type() == WatchEvent.Type.DELETE)
        .map(event -> event.key().toString())
        .toList();
  }

  private static void awaitListed(Day day, int member) {
    List<Integer> ports = day.pay.stream().map(Instance::port).sorted().toList();
    for (Api api : day.enabled(Api.LISTING)) {
      await("%s of m%s lists %s".formatted(api, member, ports))
          .until(() -> api.list(day, member, "pay").sorted().toList(), ports::equals);
    }
  }

  /** The instance that crashed under the write load is still listed, with its cause. */
  private static void assertDepartures(Day day, List<String> endpoints) {
    if (day.serves(Api.CATALOG)) {
      assertThat(day.survey(endpoints, "services --departed worker"))
          .containsOnlyOnce("lease expired")
          .contains("deregistered")
          .doesNotContain("unknown");
    }
  }
}
