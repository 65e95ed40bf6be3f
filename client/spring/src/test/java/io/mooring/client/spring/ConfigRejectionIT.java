package io.mooring.client.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.mooring.client.Delete;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.actuate.info.Info;
import org.springframework.boot.actuate.info.InfoContributor;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationPropertiesBinding;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.convert.converter.Converter;
import org.springframework.util.Assert;
import org.springframework.validation.Errors;
import org.springframework.validation.Validator;

/** A change that the application cannot take is reported, and does no harm. */
@Tag("gate")
class ConfigRejectionIT extends StarterFixture {

  private static final String SECRET = "s3cret";

  /** Only the application's own converter can bind it. */
  record Price(int cents) {}

  static class PriceConverter implements Converter<String, Price> {
    @Override
    public Price convert(String euros) {
      return new Price(100 * Integer.parseInt(euros));
    }
  }

  @ConfigurationProperties("delivery")
  record Delivery(int days) {}

  static class Stock implements Validator {
    private volatile int limit;
    private volatile Price price;

    public int getLimit() {
      return limit;
    }

    public void setLimit(int limit) {
      this.limit = limit;
    }

    public Price getPrice() {
      return price;
    }

    public void setPrice(Price price) {
      this.price = price;
    }

    @Override
    public boolean supports(Class<?> type) {
      return type == Stock.class;
    }

    @Override
    public void validate(Object target, Errors errors) {
      if (((Stock) target).limit < 0) {
        errors.rejectValue("limit", "Positive");
      }
    }
  }

  /** Rejects a value only after it has taken it. */
  @ConfigurationProperties("shelf")
  static class Shelf implements InitializingBean {
    private final Map<String, String> labels = new ConcurrentHashMap<>(Map.of("top", "tea"));
    private final List<String> aisles = new CopyOnWriteArrayList<>(List.of("north"));
    private final Stock reserve = new Stock();
    private volatile int maxSize = 5;

    public Map<String, String> getLabels() {
      return labels;
    }

    public List<String> getAisles() {
      return aisles;
    }

    public Stock getReserve() {
      return reserve;
    }

    public void setMaxSize(int maxSize) {
      this.maxSize = maxSize;
    }

    @Override
    public void afterPropertiesSet() {
      Assert.state(maxSize > 0, "the size must be positive");
    }
  }

  @EnableConfigurationProperties({Delivery.class, Shelf.class})
  static class Beans {
    @Bean
    @ConfigurationPropertiesBinding
    static PriceConverter priceConverter() {
      return new PriceConverter();
    }

    @Bean
    @ConfigurationProperties("stock")
    Stock stock() {
      return new Stock();
    }

    @Bean
    @RefreshScope
    IntSupplier pool(@Value("${pool.size:1}") int size, @Value("${pool.mode:fair}") String mode) {
      if (!mode.equals("fair")) {
        throw new IllegalArgumentException("there is no mode " + mode);
      }
      return () -> size;
    }
  }

  private final LogLines log = new LogLines();
  private ConfigurableApplicationContext context;

  @BeforeEach
  void start() {
    context =
        run(
            application("spring.application.name=shop", "spring.config.import=mooring:")
                .sources(Beans.class)
                .initializers(log));
  }

  @Test
  void aForeseeableFaultIsNamedAndNeverReachesTheApplication() {
    List<Set<String>> events = new CopyOnWriteArrayList<>();
    context.addApplicationListener(event -> {
      if (event instanceof EnvironmentChangeEvent change) {
        events.add(change.getKeys());
      }
    });

    assertRefused(
        "application.yml",
        "stock:\n  limit: " + SECRET,
        "stock.limit (Mooring key '/config/shop/application.yml' - 2:10) (type int) has a"
            + " value that cannot be converted");
    assertRefused("stock/limit", "-1", "violates constraint Positive");
    assertRefused("delivery/days", SECRET, "property delivery.days");
    assertRefused("pool/size", SECRET, "@Value(\"${pool.size:1}\") in bean pool");
    assertRefused("pool/mode", SECRET + "${missing}", "a placeholder that cannot be resolved");
    assertRefused("old.yml", "spring.profiles: prod\na: b", "'spring.profiles' imported from");
    assertRefused("typo.yml", "spring.config.activate.on-profil: prod", "unsupported condition");
    assertRefused("broken.yml", "a: b\nc: [" + SECRET, "broken.yml at line 2");
    assertRefused("token", "{cipher}" + SECRET, "Cannot decrypt: key=token");
    assertRefused("mooring/namespace", SECRET, "a different value for mooring.namespace");
    assertThat(events).isEmpty();
    assertThat(context.getBean(Stock.class).getLimit()).isZero();

    mooring.put("/config/shop/stock/price", "3").join();
    soon().until(() -> context.getBean(Stock.class).getPrice(), new Price(300)::equals);
  }

  @Test
  void noCallFailsWhileARefreshScopeBeanRejectsAValue() {
    IntSupplier pool = context.getBean("pool", IntSupplier.class);
    AtomicBoolean done = new AtomicBoolean();
    Runnable calls =
        () -> {
          while (!done.get()) {
            assertThat(pool.getAsInt()).isOne();
            LockSupport.parkNanos(50_000); // Leaves the processor to the reload.
          }
        };
    List<CompletableFuture<Void>> callers =
        Stream.generate(() -> CompletableFuture.runAsync(calls, task -> new Thread(task).start()))
            .limit(3)
            .toList();
    try {
      for (int round = 0; round < 5; round++) {
        assertRefused(
            "pool/mode", SECRET, "bean pool failed with java.lang.IllegalArgumentException");
      }
    } finally {
      done.set(true);
    }
    callers.forEach(CompletableFuture::join);
  }

  @Test
  void aRollbackUnsetsWhatTheChangeHadSet() {
    assertRefused(
        "application.yml",
        "shelf: {max-size: 0, labels.low: rice, aisles: [south], reserve: {limit: 3, price: '2'}}",
        "Shelf failed with java.lang.IllegalStateException");
    Shelf shelf = context.getBean(Shelf.class);
    assertThat(shelf.maxSize).isEqualTo(5);
    assertThat(shelf.getLabels()).isEqualTo(Map.of("top", "tea"));
    assertThat(shelf.getAisles()).containsExactly("north");
    assertThat(shelf.getReserve().getLimit()).isZero();
    assertThat(shelf.getReserve().getPrice()).isNull();

    mooring.put("/config/shop/stock/limit", "7").join();
    soon().until(() -> context.getBean(Stock.class).getLimit() == 7);
  }

  /** Stores a key, checks each report of its refusal, and deletes it again. */
  private void assertRefused(String name, String value, String reason) {
    String key = "/config/shop/" + name;
    mooring.put(key, value).join();
    soon().until(this::refusedGauge, count -> count == 1);
    assertThat(refusedInInfo()).contains(key, reason).doesNotContain(SECRET);
    assertThat(log.toString()).contains(key, reason).doesNotContain(SECRET);
    assertThat(context.getEnvironment().containsProperty(name.replace('/', '.'))).isFalse();

    mooring.execute(Delete.key(key)).join();
    soon().until(this::refusedGauge, count -> count == 0);
    assertThat(refusedInInfo()).isEqualTo("[]");
  }

  private double refusedGauge() {
    return context.getBean(MeterRegistry.class).get("mooring.config.refused").gauge().value();
  }

  private String refusedInInfo() {
    Info.Builder info = new Info.Builder();
    context.getBeanProvider(InfoContributor.class).forEach(each -> each.contribute(info));
    return info.build().get("mooringConfig", Map.class).get("refused").toString();
  }
}
