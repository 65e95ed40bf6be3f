package com.example.configuration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.mooring.client.MooringClient;
import io.mooring.testkit.MooringCluster;
import io.mooring.testkit.MooringTest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.context.config.ConfigDataEnvironmentPostProcessor;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.StandardEnvironment;

/** Of any two files from Config Server's folder, the same one wins in Mooring as there. */
@MooringTest
class ConfigServerNamesTest {

  @EnableAutoConfiguration
  static class Application {}

  private static final List<String> ENDINGS =
      List.of(".yml", ".properties", "-dev.yml", "-dev.properties", "-eu.yaml", "-default.yml");

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource({
    "stock,   'dev,eu', application",
    "stock,   'eu,dev', stock",
    "account, 'eu,dev', application",
    "account, dev,      account",
    "stock,   default,  application"
  })
  void afterAPushAndAtAStart(
      String name, String profiles, String sharedDirectory, MooringCluster cluster)
      throws IOException {
    List<String> files = new ArrayList<>();
    for (String stem : List.of("application", name, "billing")) {
      ENDINGS.forEach(ending -> files.add(stem + ending));
    }
    for (String file : files) {
      Files.writeString(folder.resolve(file), duels(file, files));
    }
    Map<String, String> expected = winners(configServer(name, profiles));
    assertTrue(expected.containsValue(name + ".yml"));

    String[] properties = {
      "spring.application.name=" + name,
      "spring.config.import=mooring:",
      profiles.equals("default") ? "none=" : "spring.profiles.active=" + profiles
    };
    try (MooringClient mooring = Applications.client(cluster);
        ConfigurableApplicationContext running =
            Applications.builder(cluster, Application.class).properties(properties).run()) {
      for (String file : files) {
        String stem = file.split("[-.]")[0];
        String directory = stem.equals("application") ? sharedDirectory : stem;
        mooring.blocking().put("/config/" + directory + "/" + file, duels(file, files));
      }
      Applications.soon()
          .untilAsserted(() -> assertEquals(expected, winners(running.getEnvironment())));
    }
    try (ConfigurableApplicationContext started =
        Applications.builder(cluster, SameAsFilesTest.Bare.class).properties(properties).run()) {
      assertEquals(expected, winners(started.getEnvironment()));
    }
  }

  /** Returns a file that shares one property with each other file, and sets all to its name. */
  private static String duels(String file, List<String> files) {
    int own = files.indexOf(file);
    StringBuilder text = new StringBuilder();
    for (int other = 0; other < files.size(); other++) {
      text.append(
          "duel.of%dand%d: %s\n".formatted(Math.min(own, other), Math.max(own, other), file));
    }
    return text.toString();
  }

  /** Does what Config Server's {@code NativeEnvironmentRepository} does, also for a Git clone. */
  private Environment configServer(String name, String profiles) {
    StandardEnvironment environment = new StandardEnvironment();
    Map<String, Object> setup =
        Map.of(
            "spring.profiles.active", profiles,
            "spring.config.name", "application," + name,
            "spring.config.location", "file:" + folder + "/");
    environment.getPropertySources().addFirst(new MapPropertySource("setup", setup));
    ConfigDataEnvironmentPostProcessor.applyTo(environment);
    return environment;
  }

  private static Map<String, String> winners(Environment environment) {
    return new TreeMap<>(
        Binder.get(environment)
            .bind("duel", Bindable.mapOf(String.class, String.class))
            .orElse(Map.of()));
  }
}
