package io.mooring.client.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.Delete;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.actuate.endpoint.Show;
import org.springframework.boot.actuate.env.EnvironmentEndpoint;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.cloud.context.environment.EnvironmentChangeEvent;
import org.springframework.cloud.context.refresh.ContextRefresher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

@Tag("gate")
class ConfigIT extends StarterFixture {

  private static final String DOCUMENT = "/config/shop/application.yml";

  @ConfigurationProperties("shop")
  static class Settings {
    private volatile int limit;

    public int getLimit() {
      return limit;
    }

    public void setLimit(int limit) {
      this.limit = limit;
    }
  }

  @EnableConfigurationProperties(Settings.class)
  static class Beans {
    @Bean
    @RefreshScope
    Supplier<String> greeting(@Value("${shop.greeting:none}") String text) {
      return () -> text;
    }

    @Bean
    @RefreshScope
    IntSupplier size(@Value("${pool.size:1}") int size) {
      return () -> size;
    }
  }

  private ConfigurableApplicationContext start(String location, String... arguments) {
    return run(
        application("spring.application.name=shop", "spring.config.import=" + location)
            .properties(arguments)
            .sources(Beans.class));
  }

  private static Object greeting(ConfigurableApplicationContext context) {
    return context.getBean("greeting", Supplier.class).get();
  }

  private void put(String key, String value) {
    mooring.put(key, value).join();
  }

  @Test
  void directoriesOverrideEachOtherAndChangesArriveTogether() {
    put(
        "/config/application/shared.properties",
        "\ufeffa=shared\r\nb=shared\nc=shared\nd=größe\nmy-name=shared");
    put("/config/application/list.yaml", "hosts: [x, y, z]\nerrors: {404: a, 500: b}");
    put(
        "/config/shop/parts.properties",
        "errors[404]=c\n#---\nspring.config.activate.on-profile=us\nerrors[404]=d");
    put("/config/application,eu/a", "shared-eu");
    put("/config/application,eu/b", "shared-eu");
    put(
        DOCUMENT,
        "b: own\n"
            + "c: own\n"
            + "myName: own\n"
            + "hosts: [w]\n"
            + "---\n"
            + "spring.config.activate.on-profile: us\n"
            + "b: us");
    put("/config/shop,eu/c", "own-eu");
    put("/config/shop-admin/a", "other");
    put("/config/kafka/brokers/first", "k1");
    put("/namespaces/test/config/shop/a", "other");
    ConfigurableApplicationContext context =
        start("mooring:,mooring:kafka", "spring.profiles.active=eu");
    Environment environment = context.getEnvironment();
    assertThat(
            Stream.of("a", "b", "c", "d", "my-name", "brokers.first").map(environment::getProperty))
        .containsExactly("shared-eu", "own", "own-eu", "größe", "own", "k1");
    assertThat(Binder.get(environment).bind("hosts", String[].class).get()).containsExactly("w");
    assertThat(Stream.of("errors[404]", "errors[500]").map(environment::getProperty))
        .containsExactly("c", "b");

    List<Set<String>> events = new CopyOnWriteArrayList<>();
    context.addApplicationListener(event -> {
      if (event instanceof EnvironmentChangeEvent change) {
        events.add(change.getKeys());
      }
    });
    mooring
        .execute(
            Txn.of(
                Put.of("/config/application/shop/limit", "5"),
                Put.of("/config/shop/shop/greeting", "hello"),
                Delete.key("/config/kafka/brokers/first")))
        .join();
    soon().until(() -> greeting(context), "hello"::equals);
    assertThat(context.getBean(Settings.class).getLimit()).isEqualTo(5);
    assertThat(events).containsExactly(Set.of("shop.limit", "shop.greeting", "brokers.first"));
  }

  @Test
  void aBadDocumentOrValueKeepsTheLastGoodOnes(MooringCluster cluster) throws Exception {
    put(DOCUMENT, "shop: {greeting: good, limit: 1}");
    ConfigurableApplicationContext context = start("mooring:");
    put(DOCUMENT, "shop: {greeting: [");
    put("/config/shop/marker", "1");
    soon().until(() -> context.getEnvironment().containsProperty("marker"));
    assertThat(greeting(context)).isEqualTo("good");
    assertThat(greeting(start("mooring:"))).as("a new instance").isEqualTo("good");
    context.getBean(ContextRefresher.class).refresh();
    assertThat(greeting(context)).isEqualTo("good");

    ConfigReload reload = context.getBean(ConfigReload.class);
    Callable<String> refused = () -> reload.status().rejected().toString();
    assertThat(refused.call())
        .contains("cannot parse document " + DOCUMENT + " at line 1; falling back to revision");
    cluster.compact();
    put("/config/shop/marker", "2");
    soon().until(() -> context.getEnvironment().getProperty("marker"), "2"::equals);
    assertThat(greeting(context)).as("without the history").isEqualTo("good");

    put(DOCUMENT, "shop: {greeting: bad, limit: many}");
    soon().until(refused, reasons -> reasons.contains("shop.limit"));
    assertThat(greeting(context)).isEqualTo("good");
    assertThat(context.getBean(Settings.class).getLimit()).isOne();
    put(DOCUMENT, "shop: {greeting: better, limit: 2}");
    soon().until(() -> greeting(context), "better"::equals);

    put("/config/shop/pool/size", "many");
    soon().until(refused, reasons -> reasons.contains("pool.size"));
    assertThat(context.getBean("size", IntSupplier.class).getAsInt()).isOne();

    put("/config/shop/new.yml", "just a text");
    assertThatThrownBy(() -> start("optional:mooring:"))
        .hasStackTraceContaining("cannot parse document /config/shop/new.yml");
  }

  @Test
  void withoutMooringOnlyAnOptionalImportStartsAndItCatchesUp(MooringCluster cluster) {
    put("/namespaces/test/config/shop/shop/greeting", "late");
    cluster.member(0).pause();
    assertThatThrownBy(() -> start("mooring:", "mooring.timeout=1s"))
        .hasStackTraceContaining("import optional:mooring:");
    assertThat(
            run(application("spring.config.import=mooring:", "mooring.enabled=false")).isRunning())
        .isTrue();
    ConfigurableApplicationContext context =
        start("optional:mooring:", "mooring.timeout=2s", "mooring.namespace=test");
    assertThat(greeting(context)).isEqualTo("none");
    cluster.member(0).resume();
    soon().until(() -> greeting(context), "late"::equals);

    cluster.member(0).pause();
    context.getBean(ContextRefresher.class).refresh();
    assertThat(greeting(context)).isEqualTo("late");
    cluster.member(0).resume();
  }

  @Test
  void mooringRanksAsAnImportOfTheFileThatDeclaresIt(@TempDir Path directory, @TempDir Path higher)
      throws IOException {
    Files.writeString(
        directory.resolve("application.properties"),
        "spring.config.import=mooring:\na=file\nb=file");
    Files.writeString(directory.resolve("application-eu.properties"), "b=file-eu\nc=file-eu");
    put("/config/application/a", "stored");
    put("/config/application/b", "stored");
    Files.writeString(higher.resolve("application.properties"), "d=higher");
    put("/config/application/d", "stored");
    String locations = directory + "/," + higher + "/";
    Environment environment =
        run(application("spring.profiles.active=eu", "spring.config.location=" + locations))
            .getEnvironment();
    assertThat(Stream.of("a", "b", "c", "d").map(environment::getProperty))
        .containsExactly("stored", "stored", "file-eu", "higher");
  }

  @Test
  void aNewSourceOfTheHighestRankOverridesAllOthers(@TempDir Path directory) throws IOException {
    Files.writeString(
        directory.resolve("application.properties"), "spring.config.import=mooring:\noffer=file");
    ConfigurableApplicationContext context =
        run(
            application(
                "spring.application.name=shop", "spring.config.location=" + directory + "/"));
    ConfigReload reload = context.getBean(ConfigReload.class);
    // This source of Spring Cloud directly precedes the config data, and would mark their place.
    assertThat(context.getEnvironment().getPropertySources().remove("cachedrandom")).isNotNull();

    put(DOCUMENT, "offer: pears");
    reload.update();
    assertThat(context.getEnvironment().getProperty("offer")).isEqualTo("pears");
    put("/config/shop/offer", "apples");
    reload.update();
    assertThat(context.getEnvironment().getProperty("offer")).isEqualTo("apples");
  }

  @Test
  void theFirstRefreshDropsAFileThatIsGone(@TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("override.properties"), "shop.greeting=file");
    ConfigurableApplicationContext context = start("mooring:,optional:file:" + file);
    assertThat(greeting(context)).isEqualTo("file");

    Files.delete(file);
    assertThat(context.getBean(ContextRefresher.class).refresh()).containsExactly("shop.greeting");
    assertThat(greeting(context)).isEqualTo("none");
  }

  @Test
  void aChangeIsRetriedWhileAnotherImportFails(@TempDir Path directory) throws Exception {
    Path file = Files.writeString(directory.resolve("other.properties"), "a=b");
    ConfigurableApplicationContext context = start("mooring:,file:" + file);
    ConfigReload reload = context.getBean(ConfigReload.class);
    put("/config/shop/shop/greeting", "first");
    soon().until(() -> greeting(context), "first"::equals);

    Path away = Files.move(file, directory.resolve("away"));
    put("/config/shop/shop/greeting", "second");
    Callable<String> refused = () -> reload.status().rejected().toString();
    soon().until(refused, reasons -> reasons.contains("other.properties"));
    // Only a retry can report the revision of a key that is not watched.
    String firstRefusal = refused.call();
    put("/unwatched", "1");
    soon().until(refused, reasons -> !reasons.equals(firstRefusal));
    Files.move(away, file);
    soon().until(() -> greeting(context), "second"::equals);
    soon().until(() -> reload.status().rejected().isEmpty());
  }

  @Test
  void aMalformedConditionKeepsTheLastGoodDocument() {
    put(DOCUMENT, "shop.greeting: good\nspring.config.activate.on-profile: ${unset:!(eu & us)}");
    put(DOCUMENT, "shop.greeting: bad\nspring.config.activate.on-cloud-platform: moon");
    put(DOCUMENT, "shop.greeting: bad\nspring.config.activate.on-profile: [eu, 'eu & us | x']");
    put(DOCUMENT, "shop.greeting: bad\nspring.config.activate.on-profile: eu & us | x");
    ConfigurableApplicationContext context = start("mooring:");
    assertThat(greeting(context)).isEqualTo("good");
    assertThat(context.getBean(ConfigReload.class).status().rejected().toString())
        .contains(DOCUMENT, "invalid value for spring.config.activate.on-profile");
  }

  @Test
  void aNamedDirectoryHasProfilesUnderItsOwnNameAndNamingTheOwnOneLosesNothing() {
    put("/config/application/application-eu.yml", "a: shared-eu");
    put("/config/shop/shop.yml", "a: own");
    put("/config/kafka/kafka.yml", "b: all");
    put("/config/kafka/kafka-eu.yml", "b: eu");
    put("/config/kafka/kafka-us.yml", "b: us");
    Environment environment =
        start("mooring:,mooring:shop,mooring:kafka", "spring.profiles.active=eu").getEnvironment();
    assertThat(Stream.of("a", "b").map(environment::getProperty))
        .containsExactly("shared-eu", "eu");
  }

  @Test
  void theStartSaysWhatItImportedAndEachValueNamesItsKey() {
    put(DOCUMENT, "a: base\nb: base");
    put("/config/shop/application-eu.yml", "a: eu");
    put("/config/shop/application-prod.yml", "b: [not even valid");
    put("/config/shop/shop-prod.yml", "b: another profile");
    put("/config/shop/db.yml", "");
    put("/config/shop/db-prod.yml", "d: everywhere");
    put("/config/shop/c", "single");
    LogLines log = new LogLines();
    Environment environment =
        run(application(
                    "spring.application.name=shop",
                    "spring.config.import=mooring:",
                    "spring.profiles.active=eu")
                .initializers(log))
            .getEnvironment();

    assertThat(Stream.of("a", "b", "d").map(environment::getProperty))
        .containsExactly("eu", "base", "everywhere");
    assertThat(log.toString())
        .contains(
            "/config/application/ (empty)",
            "/config/shop/ (application.yml, db-prod.yml, db.yml, application-eu.yml, 1 property)",
            "WARN /config/shop/db-prod.yml applies to all profiles")
        .doesNotContain("everywhere", "single");
    assertThat(origins(environment, "b")).containsExactly("Mooring key '" + DOCUMENT + "' - 2:4");
    assertThat(origins(environment, "c")).containsExactly("Mooring key '/config/shop/c'");
  }

  /** Returns what {@code /actuator/env/NAME} shows. */
  private static Stream<String> origins(Environment environment, String name) {
    return new EnvironmentEndpoint(environment, List.of(), Show.NEVER)
        .environmentEntry(name).getPropertySources().stream()
            .filter(source -> source.getProperty() != null)
            .map(source -> source.getProperty().getOrigin());
  }

  @Test
  void withoutTheWatchARefreshBringsChangesAndDeletions() {
    put("/config/application/shop/greeting", "shared");
    put(DOCUMENT, "shop.greeting: own");
    ConfigurableApplicationContext context = start("mooring:", "mooring.config.watch=false");
    ContextRefresher refresher = context.getBean(ContextRefresher.class);
    assertThat(context.getBeansOfType(ConfigWatch.class)).isEmpty();

    mooring.execute(Delete.key(DOCUMENT)).join();
    assertThat(refresher.refresh()).containsExactly("shop.greeting");
    assertThat(greeting(context)).isEqualTo("shared");

    put("/config/shop/shop/limit", "many");
    assertThatThrownBy(refresher::refresh).hasMessageContaining("/config/shop/shop/limit");
    assertThat(context.getEnvironment().containsProperty("shop.limit")).isFalse();
  }
}
