package com.example.configuration;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.ulisesbocchio.jasyptspringbootstarter.JasyptSpringBootAutoConfiguration;
import io.mooring.client.Delete;
import io.mooring.client.MooringClient;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.env.Environment;

/**
 * The environment is what Boot makes of the same documents as files, and after a push it is what a
 * new start gives. Every second seed runs with Jasypt.
 */
@MooringTest
class SameAsFilesTest {

  private static final int SEEDS = Integer.getInteger("seeds", 12);
  private static final int PUSHES = 5;

  /** Enough to compare the environment of a start. */
  static class Bare {}

  @EnableAutoConfiguration
  static class Shop {
    @Bean
    @RefreshScope
    Supplier<String> password(@Value("${db.password:unset}") String password) {
      return () -> password;
    }
  }

  @TempDir Path folder;

  /** All values that any application has had, to show that the test reaches each feature. */
  private final Set<String> seen = new HashSet<>();

  @Test
  void filesAStartAndAPushGiveTheSameEnvironment(MooringCluster cluster) throws IOException {
    try (MooringClient mooring =
        MooringClient.builder().urls(cluster.clientUrls()).timeout(Duration.ofMinutes(1)).build()) {
      for (int seed = 1; seed <= SEEDS; seed++) {
        mooring.execute(Delete.prefix("/config/")).join();
        new Trial(seed, cluster, mooring).run();
      }
    }
    for (String sign : List.of("from Spring Cloud", "from Jasypt", "ENC(", "jdbc:", "at größe")) {
      assertTrue(seen.stream().anyMatch(value -> value.startsWith(sign)), "no value had " + sign);
    }
  }

  /** One application, and the changes that are pushed to it. */
  private final class Trial {
    private final int seed;
    private final MooringCluster cluster;
    private final MooringClient mooring;
    private final RandomDocuments random;
    private final List<String> profiles;
    private final Store store;
    private final Path ownFiles;
    private final Path ownFilesWithImport;
    private Map<String, String> stored = Map.of();

    Trial(int seed, MooringCluster cluster, MooringClient mooring) throws IOException {
      this.seed = seed;
      this.cluster = cluster;
      this.mooring = mooring;
      // Neighbouring seeds would begin with nearly the same numbers.
      random = new RandomDocuments(seed * 0x9E3779B97F4A7C15L);
      profiles = random.activeProfiles();
      store = new Store(random);

      ownFiles = Files.createTempDirectory(folder, "own");
      ownFilesWithImport = Files.createTempDirectory(folder, "own");
      for (String name : List.of("application.yml", "application-eu.yml")) {
        String text = random.document(name);
        Files.writeString(ownFiles.resolve(name), text);
        Files.writeString(ownFilesWithImport.resolve(name), text);
      }
      Files.writeString(
          ownFilesWithImport.resolve("application.properties"),
          "spring.config.import=mooring:,mooring:kafka");
    }

    void run() throws IOException {
      for (int count = random.below(10); count > 0; count--) {
        store.add();
      }
      save(0);
      try (ConfigurableApplicationContext running = start(Shop.class, ownFilesWithImport + "/")) {
        assertEquals(fromFiles(), observe(running), describe("the first start"));
        for (int step = 1; step <= PUSHES; step++) {
          for (int count = 1 + random.below(5); count > 0; count--) {
            store.edit();
          }
          save(step);
          compare(running);
        }
      }
    }

    private void compare(ConfigurableApplicationContext running) throws IOException {
      Map<String, String> expected = fromFiles();
      seen.addAll(expected.values());
      try (ConfigurableApplicationContext started = start(Bare.class, ownFilesWithImport + "/")) {
        assertEquals(expected, observe(started), describe("a start"));
      }
      Supplier<?> password = running.getBean("password", Supplier.class);
      await()
          .atMost(Duration.ofMinutes(1))
          .pollInterval(Duration.ofMillis(20))
          .untilAsserted(
              () -> {
                assertEquals(expected, observe(running), describe("a push"));
                assertEquals(expected.get("db.password"), password.get(), describe("the bean"));
              });
    }

    /** Writes the difference in one transaction. */
    private void save(int step) {
      store.markStep(step);
      Map<String, String> keys = store.keys();
      List<Op<?>> writes = new ArrayList<>();
      keys.forEach(
          (key, value) -> {
            if (!value.equals(stored.get(key))) {
              writes.add(Put.of(key, value));
            }
          });
      stored.keySet().stream()
          .filter(key -> !keys.containsKey(key))
          .forEach(key -> writes.add(Delete.key(key)));
      mooring.execute(Txn.of(writes.toArray(Op<?>[]::new))).join();
      stored = keys;
    }

    private Map<String, String> fromFiles() throws IOException {
      List<String> locations = new ArrayList<>(List.of(ownFiles + "/"));
      locations.addAll(store.writeFiles(Files.createTempDirectory(folder, "files"), profiles));
      try (ConfigurableApplicationContext context =
          start(Bare.class, String.join(",", locations))) {
        return observe(context);
      }
    }

    private ConfigurableApplicationContext start(Class<?> source, String locations) {
      SpringApplicationBuilder application =
          new SpringApplicationBuilder(source)
              .web(WebApplicationType.NONE)
              .profiles(profiles.toArray(String[]::new))
              .properties(
                  "spring.application.name=shop",
                  "spring.main.banner-mode=off",
                  "spring.cloud.discovery.enabled=false",
                  "logging.level.root=warn",
                  "encrypt.key=" + RandomDocuments.PASSWORD,
                  "jasypt.encryptor.password=" + RandomDocuments.PASSWORD,
                  "jasypt.encryptor.algorithm=" + RandomDocuments.JASYPT_ALGORITHM,
                  "jasypt.encryptor.key-obtention-iterations=" + RandomDocuments.JASYPT_ITERATIONS,
                  "mooring.endpoints=" + cluster.endpoints(),
                  "mooring.timeout=1m",
                  "shop.max-size=the default");
      if (seed % 3 == 1) {
        // This source of Spring Cloud directly precedes the config data, and would mark their place.
        application.initializers(
            context -> context.getEnvironment().getPropertySources().remove("cachedrandom"));
      }
      Class<?> jasypt = JasyptSpringBootAutoConfiguration.class;
      if (seed % 2 == 1) {
        application.properties("spring.autoconfigure.exclude=" + jasypt.getName());
      } else if (source == Bare.class) {
        application.sources(jasypt);
      }
      return application.run("--spring.config.location=" + locations, "--shop.codes.b=argument");
    }

    private Supplier<String> describe(String what) {
      return () -> "%s, with seed %d, profiles %s and %s".formatted(what, seed, profiles, stored);
    }
  }

  /** Reads each property by each of its names, and binds the list and the map. */
  private static Map<String, String> observe(ConfigurableApplicationContext context) {
    Environment environment = context.getEnvironment();
    List<String> names = new ArrayList<>(List.of("step", "db.url", "shop.hosts", "shop.hosts[2]"));
    RandomDocuments.SCALARS.forEach(names::addAll);

    Map<String, String> values = new TreeMap<>();
    names.forEach(name -> values.put(name, environment.getProperty(name, "unset")));
    Binder binder = Binder.get(environment);
    List<String> hosts = binder.bind("shop.hosts", Bindable.listOf(String.class)).orElse(List.of());
    Map<String, String> codes =
        binder.bind("shop.codes", Bindable.mapOf(String.class, String.class)).get();
    values.put("the list", hosts.toString());
    values.put("the map", new TreeMap<>(codes).toString());
    return values;
  }
}
