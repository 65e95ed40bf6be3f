package com.example.configuration;

import static com.example.configuration.Applications.soon;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.example.configuration.Readers.Pay;
import com.example.configuration.Readers.Reader;
import com.ulisesbocchio.jasyptspringbootstarter.JasyptSpringBootAutoConfiguration;
import io.mooring.client.BlockingClient;
import io.mooring.client.Delete;
import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.cloud.context.scope.refresh.RefreshScopeRefreshedEvent;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ApplicationContextAware;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A push refreshes the beans that it concerns, and no others. */
@MooringTest
class PushTest {

  @EnableAutoConfiguration
  static class Shop {}

  /** Watches the application from inside. */
  static class Observer implements BeanPostProcessor {
    final Set<String> initialized = ConcurrentHashMap.newKeySet();
    final AtomicInteger refreshes = new AtomicInteger();

    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
      if (bean instanceof Reader) {
        initialized.add(name.replace("scopedTarget.", ""));
      }
      return bean;
    }
  }

  static class Listener {
    final List<Integer> limits = new CopyOnWriteArrayList<>();
    private final Pay pay;

    Listener(Pay pay) {
      this.pay = pay;
    }

    @EventListener(EnvironmentChangeEvent.class)
    void changed() {
      limits.add(pay.getLimit());
    }
  }

  static class Gate {
    final CompletableFuture<Void> entered = new CompletableFuture<>();
    final CompletableFuture<Void> opened = new CompletableFuture<>();
  }

  @RestController
  @RefreshScope
  static class Reports {
    private final Gate gate;
    private final Pay pay;
    private final String title;

    Reports(Gate gate, Pay pay, @Value("${reports.title}") String title) {
      this.gate = gate;
      this.pay = pay;
      this.title = title;
    }

    @GetMapping("/slow")
    String slow() {
      gate.entered.complete(null);
      gate.opened.join();
      return title;
    }

    @GetMapping("/quick")
    String quick() {
      return title + " " + pay.get();
    }
  }

  /** Offers the context to beans that do not depend on it, as many applications do. */
  static class Holder implements ApplicationContextAware {
    private static ApplicationContext context;

    @Override
    public void setApplicationContext(ApplicationContext current) {
      context = current;
    }

    @Bean
    @RefreshScope
    static Reader viaStaticField() {
      return Readers.copyOf(context.getBean(Pay.class).getLimit());
    }
  }

  private final HttpClient http = HttpClient.newHttpClient();
  private final Observer observer = new Observer();
  private MooringCluster cluster;
  private MooringClient client;
  private BlockingClient mooring;
  private ConfigurableApplicationContext running;

  @BeforeEach
  void store(MooringCluster started) {
    cluster = started;
    client = Applications.client(cluster);
    mooring = client.blocking();
    mooring.put("/config/shop/application.yml", "pay.timeout.read: 5\nreports.title: sales");
    mooring.put("/config/shop/logging/level/audit", "warn");
  }

  @AfterEach
  void stop() {
    if (running != null) {
      running.close();
    }
    client.close();
  }

  @Test
  void aKeyThatNoBeanUsesStallsNoRequestFailsNoneAndResetsNothing() throws Exception {
    run(shop(false).web(WebApplicationType.SERVLET).sources(Gate.class, Reports.class));
    running.getBean(Pay.class).setLimit(42);
    LoggingSystem logging = running.getBean(LoggingSystem.class);
    logging.setLogLevel("audit", LogLevel.DEBUG);
    Gate gate = running.getBean(Gate.class);
    AtomicBoolean done = new AtomicBoolean();
    List<CompletableFuture<Void>> callers = new ArrayList<>();

    CompletableFuture<String> slow = get("/slow");
    try {
      gate.entered.get(1, MINUTES);
      for (int i = 0; i < 2; i++) {
        callers.add(CompletableFuture.runAsync(() -> call(done), task -> new Thread(task).start()));
      }
      for (int round = 0; round < 3; round++) {
        push("/config/shop/banner/text", "unused " + round);
        push("/config/shop/pay/unused", "below a prefix " + round);
        push("/config/application/reports/title", "overridden " + round);
      }
      assertEquals("sales 42 5", get("/quick").get(1, MINUTES));
      assertFalse(slow.isDone());
    } finally {
      done.set(true);
      gate.opened.complete(null);
    }
    callers.forEach(CompletableFuture::join);
    assertEquals("sales", slow.get(1, MINUTES));
    assertEquals(LogLevel.DEBUG, logging.getLoggerConfiguration("audit").getEffectiveLevel());

    push("/config/shop/reports/title", "costs");
    assertEquals("costs 42 5", get("/quick").get(1, MINUTES));
    push("/config/shop/logging/level/audit", "error");
    assertEquals(LogLevel.ERROR, logging.getLoggerConfiguration("audit").getEffectiveLevel());
  }

  private void call(AtomicBoolean done) {
    do {
      assertEquals("sales 42 5", get("/quick").orTimeout(1, MINUTES).join());
    } while (!done.get());
  }

  @ParameterizedTest(name = "with Jasypt: {0}")
  @ValueSource(booleans = {false, true})
  void aPushRefreshesTheBeansThatItConcernsAndEqualsAStart(boolean jasypt) {
    run(shop(jasypt).sources(Listener.class));

    assertRefreshes("unused", "1");
    assertRefreshes("shop/fallback", "default", "value", "viaRefreshScope");
    assertRefreshes("shop/maxSize", "${inner:unset}", "value", "viaRefreshScope");
    assertRefreshes("inner", "placeholder", "value", "viaRefreshScope");
    assertRefreshes("shop/maxSize", null, "value", "viaRefreshScope");
    assertRefreshes("pay/limit", "${base:2}", "pay", "budget", "viaSingleton");
    assertRefreshes("base", "3", "pay", "budget", "viaSingleton");
    List<Integer> limits = running.getBean(Listener.class).limits;
    assertEquals(List.of(1, 1, 1, 1, 1, 2, 3), limits, "a listener sees the new values");
    assertRefreshes("pay/timeout/read", "6", "pay", "budget", "viaSingleton");
    assertRefreshes("routes/codes/404", "lost", "routes", "viaProvider");
    assertRefreshes("hosts.yml", "routes.hosts: [a, b]", "routes", "viaProvider");
    assertRefreshes("routes/hosts/0", "a", "routes", "viaProvider"); // replaces the whole list
    assertRefreshes("label", RandomDocuments.FOR_SPRING_CLOUD, "viaPrototype");
    assertRefreshes("direct", "new");
    assertRefreshes("late", "new");
    assertRefreshes("item/tea", "new");

    try (ConfigurableApplicationContext started = shop(jasypt).run()) {
      assertEquals(values(started), values(running));
    }

    observer.initialized.clear();
    running.getBean(ContextRefresher.class).refresh();
    assertEquals(values(running).keySet(), observer.initialized, "a refresh on request");
  }

  @Test
  void withTheContextInAStaticFieldAnyBeanMayHaveCopiedAValue() {
    run(shop(false).sources(Holder.class));

    assertRefreshes("unused", "1");
    push("/config/shop/pay/limit", "2");
    assertEquals("2", values(running).get("viaStaticField"));
  }

  /** Pushes a value, or a deletion for null. Besides the opaque beans, only these may restart. */
  private void assertRefreshes(String key, String value, String... beans) {
    Map<String, String> before = values(running);
    observer.initialized.clear();
    push("/config/shop/" + key, value);
    Map<String, String> after = values(running);

    Set<String> expected = new TreeSet<>(Readers.OPAQUE);
    expected.addAll(List.of(beans));
    assertEquals(expected, new TreeSet<>(observer.initialized), key);
    assertTrue(key.equals("unused") || !before.equals(after), key + " has changed no bean");
  }

  private void push(String key, String value) {
    int refreshes = observer.refreshes.get();
    if (value == null) {
      mooring.execute(Delete.key(key));
    } else {
      mooring.put(key, value);
    }
    soon().until(() -> observer.refreshes.get() == refreshes + 1);
  }

  private static Map<String, String> values(ConfigurableApplicationContext context) {
    Map<String, String> values = new TreeMap<>();
    for (String name : context.getBeanNamesForType(Reader.class)) {
      if (!name.startsWith("scopedTarget.")) {
        values.put(name, context.getBean(name, Reader.class).get());
      }
    }
    return values;
  }

  private SpringApplicationBuilder shop(boolean jasypt) {
    String excluded = jasypt ? "" : JasyptSpringBootAutoConfiguration.class.getName();
    return Applications.builder(cluster, Shop.class, Readers.class)
        .properties(
            "spring.application.name=shop",
            "spring.config.import=mooring:",
            "spring.autoconfigure.exclude=" + excluded,
            "encrypt.key=" + RandomDocuments.PASSWORD);
  }

  private void run(SpringApplicationBuilder application) {
    running =
        application
            .initializers(context -> context.getBeanFactory().addBeanPostProcessor(observer))
            .run();
    running.addApplicationListener(
        event -> {
          if (event instanceof RefreshScopeRefreshedEvent) {
            observer.refreshes.incrementAndGet();
          }
        });
  }

  private CompletableFuture<String> get(String path) {
    String port = running.getEnvironment().getProperty("local.server.port");
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path)).build();
    return http.sendAsync(request, HttpResponse.BodyHandlers.ofString())
        .thenApply(HttpResponse::body);
  }
}
