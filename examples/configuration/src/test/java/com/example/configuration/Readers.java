package com.example.configuration;

import jakarta.annotation.PostConstruct;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;

/** One bean for each way in which a property can reach a bean. Each shows the value that it has. */
class Readers {

  /** The beans that can read anything, at any time. */
  static final List<String> OPAQUE =
      List.of("viaEnvironment", "viaContext", "viaExpression", "lazyCopy", "inventory");

  interface Reader extends Supplier<String> {}

  public static class Timeout {
    private volatile int read;

    public int getRead() {
      return read;
    }

    public void setRead(int read) {
      this.read = read;
    }
  }

  @ConfigurationProperties("pay")
  public static class Pay implements Reader {
    private volatile int limit = 1;
    private volatile Timeout timeout;

    public int getLimit() {
      return limit;
    }

    public void setLimit(int limit) {
      this.limit = limit;
    }

    public Timeout getTimeout() {
      return timeout;
    }

    public void setTimeout(Timeout timeout) {
      this.timeout = timeout;
    }

    @Override
    public String get() {
      return limit + " " + timeout.getRead();
    }
  }

  @ConfigurationProperties("routes")
  public static class Routes implements Reader {
    private final Map<String, String> codes = new TreeMap<>();
    private List<String> hosts = new ArrayList<>();

    public Map<String, String> getCodes() {
      return codes;
    }

    public List<String> getHosts() {
      return hosts;
    }

    public void setHosts(List<String> hosts) {
      this.hosts = hosts;
    }

    @Override
    public String get() {
      return codes + " " + hosts;
    }
  }

  /** Derives a value from another properties bean. */
  @ConfigurationProperties("budget")
  public static class Budget implements Reader {
    @Autowired Pay pay;
    private volatile int total;

    @PostConstruct
    void derive() {
      total = 10 * pay.getLimit();
    }

    @Override
    public String get() {
      return Integer.toString(total);
    }
  }

  /** Finds its properties without asking for any by name. */
  @ConfigurationProperties("inventory")
  public static class Inventory implements Reader {
    @Autowired ConfigurableEnvironment environment;
    private volatile List<String> names;

    @PostConstruct
    void enumerate() {
      names =
          environment.getPropertySources().stream()
              .filter(source -> source instanceof EnumerablePropertySource<?>)
              .flatMap(
                  source -> Stream.of(((EnumerablePropertySource<?>) source).getPropertyNames()))
              .filter(name -> name.startsWith("item."))
              .toList();
    }

    @Override
    public String get() {
      return names.toString();
    }
  }

  /** Reads its property at the first call. */
  static class LazyCopy implements Reader {
    private final Settings settings;
    private String value;

    LazyCopy(Settings settings) {
      this.settings = settings;
    }

    @Override
    public synchronized String get() {
      if (value == null) {
        value = settings.environment.getProperty("late", "unset");
      }
      return value;
    }
  }

  record Settings(Environment environment) {}

  record Limits(Pay pay) {}

  record Label(String text) {}

  @Bean
  static Pay pay() {
    return new Pay();
  }

  @Bean
  static Routes routes() {
    return new Routes();
  }

  @Bean
  static Budget budget() {
    return new Budget();
  }

  @Bean
  static Inventory inventory() {
    return new Inventory();
  }

  @Bean
  static Settings settings(Environment environment) {
    return new Settings(environment);
  }

  @Bean
  static Limits limits(Pay pay) {
    return new Limits(pay);
  }

  @Bean
  @Scope("prototype")
  static Label label(@Value("${label:unset}") String text) {
    return new Label(text);
  }

  @Bean
  @RefreshScope
  static Reader value(@Value("${shop.max-size:${shop.fallback:unset}}") String value) {
    return () -> value;
  }

  @Bean
  @RefreshScope
  static Reader viaRefreshScope(@Qualifier("value") Reader other) {
    return copyOf(other.get());
  }

  @Bean
  @RefreshScope
  static Reader viaSingleton(Limits limits) {
    return copyOf(limits.pay().getLimit());
  }

  @Bean
  @RefreshScope
  static Reader viaProvider(ObjectProvider<Routes> routes) {
    return copyOf(routes.getObject().get());
  }

  @Bean
  @RefreshScope
  static Reader viaPrototype(Label label) {
    return label::text;
  }

  @Bean
  @RefreshScope
  static Reader viaEnvironment(Environment environment) {
    return copyOf(environment.getProperty("direct", "unset"));
  }

  @Bean
  @RefreshScope
  static Reader viaContext(ApplicationContext context) {
    return copyOf(context.getBean(Pay.class).getLimit());
  }

  @Bean
  @RefreshScope
  static Reader viaExpression(@Value("#{pay.limit}") int limit) {
    return copyOf(limit);
  }

  @Bean
  @RefreshScope
  static Reader lazyCopy(Settings settings) {
    return new LazyCopy(settings);
  }

  static Reader copyOf(Object value) {
    return value::toString;
  }
}
