package io.mooring.it.registry.table;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.MemoryLedger;
import io.mooring.catalogue.CatalogueReader;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.control.InstanceRegistrar;
import io.mooring.client.Discovery;
import io.mooring.client.DistributedLock;
import io.mooring.client.Election;
import io.mooring.client.Hold;
import io.mooring.client.Leases;
import io.mooring.client.MooringClient;
import io.mooring.client.Registration;
import io.mooring.client.Registry;
import io.mooring.client.Session;
import io.mooring.config.DialectFlags;
import io.mooring.config.DialectSettings;
import io.mooring.dialect.Dialect;
import io.mooring.dialect.DialectLoop;
import io.mooring.dialect.RegistryAccess;
import io.mooring.dialect.StoreAccess;
import io.mooring.dialect.consul.ConsulFlags;
import io.mooring.dialect.eureka.EurekaFlags;
import io.mooring.eventloop.VertxLoop;
import io.mooring.it.registry.table.Request.Api;
import io.mooring.registry.api.CatalogueRoutes;
import io.mooring.registry.web.HttpMemory;
import io.mooring.registry.web.RouteTable;
import io.mooring.registry.web.RouteTable.Route;
import io.vertx.core.Vertx;
import io.vertx.ext.web.Router;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Every route has a sample. The routes come from the tables that a member serves. */
class SamplesTest {

  private static Vertx vertx;

  @BeforeAll
  static void open() {
    vertx = Vertx.vertx();
  }

  @AfterAll
  static void close() {
    vertx.close().await();
  }

  @Test
  void everyRouteOfTheJsonApiHasOne() {
    CatalogueRoutes api = new CatalogueRoutes(null, true, null);
    api.addTo(Router.router(vertx));

    assertThat(withoutSample(Api.JSON, api.routes())).isEmpty();
  }

  @Test
  void everyRouteOfEurekaHasOneAndEveryActionOfItsBatches() throws Exception {
    assertThat(withoutSample(Api.EUREKA, routesOf(new EurekaFlags()))).isEmpty();
    assertThat(requests(Api.EUREKA).filter(request -> request.path().endsWith("/batch")))
        .map(request -> request.body().replaceFirst(".*?'action':'(\\w+)'.*", "$1"))
        .hasSameSizeAs(constantsOf("eureka.PeerBatch$Action"))
        .doesNotHaveDuplicates();
  }

  @Test
  void everyRouteOfConsulHasOneAndEveryVerbOfItsTransactions() throws Exception {
    assertThat(withoutSample(Api.CONSUL, routesOf(new ConsulFlags()))).isEmpty();
    assertThat(requests(Api.CONSUL))
        .map(request -> request.body().replaceFirst(".*'Verb':'([a-z-]+)'.*", "$1"))
        .map(verb -> verb.toUpperCase(Locale.ROOT).replace('-', '_'))
        .containsAll(constantsOf("consul.kv.TxnOperation$Verb"));
  }

  /** Those that administer the cluster are left out, and so is {@code ended}, which only waits. */
  @Test
  void everyCallOfTheJavaClientHasOne() {
    List<String> calls =
        Stream.of(
                MooringClient.class,
                Registry.class,
                Registration.class,
                Discovery.class,
                Leases.class,
                Session.class,
                DistributedLock.class,
                Hold.class,
                Election.class)
            .flatMap(type -> Stream.of(type.getMethods()))
            .filter(method -> method.getReturnType().equals(CompletableFuture.class))
            .filter(method -> !List.of("ended", "compact").contains(method.getName()))
            .map(method -> method.getDeclaringClass().getSimpleName() + "." + method.getName())
            .toList();

    assertThat(JavaSamples.all()).map(sample -> sample.call().toString()).hasSameElementsAs(calls);
  }

  private static Stream<Request> requests(Api api) {
    return HttpSamples.all().stream()
        .map(sample -> (Request) sample.call())
        .filter(request -> request.api() == api);
  }

  /** A request counts for the route with the most literal characters among those that match. */
  private static List<String> withoutSample(Api api, RouteTable table) {
    List<Route> routes = new ArrayList<>(table.all());
    routes.removeIf(route -> route.method().equals(RouteTable.ANY_METHOD)); // they answer 405
    assertThat(routes).isNotEmpty();
    List<Route> unused = new ArrayList<>(routes);
    requests(api)
        .forEach(request ->
            unused.remove(
                routes.stream()
                    .filter(route -> matches(route, request))
                    .max(
                        Comparator.comparingInt(
                            it -> it.pattern().replaceAll("\\{.*?}", "").length()))
                    .orElseThrow(() -> new AssertionError("no route for " + request))));
    return unused.stream().map(route -> route.method() + " " + route.pattern()).toList();
  }

  private static boolean matches(Route route, Request request) {
    String regex =
        route.pattern().replaceAll("\\{\\w+\\.\\.\\.}", ".*").replaceAll("\\{\\w+}", "[^/]+");
    return route.method().equals(request.method())
        && request.path().replaceFirst("\\?.*", "").matches(regex);
  }

  private static List<String> constantsOf(String enumOfDialect) throws ClassNotFoundException {
    return Stream.of(Class.forName("io.mooring.dialect." + enumOfDialect).getEnumConstants())
        .map(Object::toString)
        .toList();
  }

  /** Builds the API of a dialect without a member, since it gets no request. */
  private static RouteTable routesOf(DialectFlags flags) {
    String name = flags.name();
    Map<String, String> options = new HashMap<>();
    flags.options().forEach(option -> options.put(option.name(), option.defaultValue()));
    Dialect.Settings settings =
        new Dialect.Settings(
            new DialectSettings(name, null, "default", options),
            new HttpMemory(new MemoryLedger(64 << 20)));
    VertxLoop loop = new VertxLoop(vertx.getOrCreateContext());
    RegistryAccess registry =
        new RegistryAccess(
            name,
            loop,
            new RegistryAccess.Shared(null, null, null, null, null, Map.of(), null, null),
            null,
            new InstanceRegistrar(loop, null, null, null, null, null, 0),
            new StoreAccess(loop, null, null, null, null));
    DialectLoop.Shared shared =
        new DialectLoop.Shared(name, new NoCatalogue(), null, null, null, null);
    return Dialect.named(name)
        .open(settings)
        .create(registry, new DialectLoop(loop, false, shared))
        .routes();
  }

  private static final class NoCatalogue implements CatalogueReader {
    @Override
    public CatalogueView view() {
      throw new UnsupportedOperationException();
    }

    @Override
    public long unixMs() {
      return 0;
    }

    @Override
    public void addListener(Runnable listener) {}
  }
}
