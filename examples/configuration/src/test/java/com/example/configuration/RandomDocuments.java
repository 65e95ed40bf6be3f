package com.example.configuration;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jasypt.encryption.pbe.StandardPBEStringEncryptor;
import org.jasypt.iv.RandomIvGenerator;
import org.springframework.cloud.context.encrypt.EncryptorFactory;

/** Draws documents and properties from few names, so that they often override each other. */
final class RandomDocuments {

  static final String PASSWORD = "sample";
  static final String JASYPT_ALGORITHM = "PBEWITHHMACSHA512ANDAES_256";
  static final int JASYPT_ITERATIONS = 1000;
  static final List<String> PROFILES = List.of("eu", "prod", "blue-green");

  /** The spellings of each property that has one value. */
  static final List<List<String>> SCALARS =
      List.of(
          List.of("db.host"),
          List.of("db.password"),
          List.of("shop.max-size", "shop.maxSize", "shop.max_size"),
          List.of("shop.codes.a"),
          List.of("shop.codes[404]"));

  private static final List<String> CONDITIONS =
      List.of("eu", "prod", "!prod", "eu & prod", "eu | blue-green", "default", "prod,blue-green");

  static final String FOR_SPRING_CLOUD =
      "{cipher}" + new EncryptorFactory().create(PASSWORD).encrypt("from Spring Cloud");
  private static final String FOR_JASYPT = "ENC(" + encryptForJasypt("from Jasypt") + ")";

  private final Random random;
  private int values;

  RandomDocuments(long seed) {
    random = new Random(seed);
  }

  private static String encryptForJasypt(String text) {
    StandardPBEStringEncryptor encryptor = new StandardPBEStringEncryptor();
    encryptor.setAlgorithm(JASYPT_ALGORITHM);
    encryptor.setKeyObtentionIterations(JASYPT_ITERATIONS);
    encryptor.setIvGenerator(new RandomIvGenerator());
    encryptor.setPassword(PASSWORD);
    return encryptor.encrypt(text);
  }

  int below(int bound) {
    return random.nextInt(bound);
  }

  <T> T oneOf(List<T> choices) {
    return choices.get(below(choices.size()));
  }

  List<String> activeProfiles() {
    List<String> shuffled = new ArrayList<>(PROFILES);
    Collections.shuffle(shuffled, random);
    return shuffled.subList(0, below(PROFILES.size() + 1));
  }

  String documentName() {
    String extension = oneOf(List.of(".yml", ".yaml", ".properties"));
    return switch (below(5)) {
      case 0 -> oneOf(List.of("app.yml", "db-pool.yml", "db.properties"));
      case 1, 2 -> "application" + extension;
      default -> "application-" + (below(4) == 0 ? "default" : oneOf(PROFILES)) + extension;
    };
  }

  /** Returns a document of one to three parts, some of them with a condition. */
  String document(String name) {
    boolean yaml = !name.endsWith(".properties");
    List<String> parts = new ArrayList<>();
    for (int count = 1 + below(3); count > 0; count--) {
      Map<String, String> part = properties();
      if (below(3) == 0) {
        part.put("spring.config.activate.on-profile", oneOf(CONDITIONS));
      }
      parts.add(lines(part, yaml ? "'%s': '%s'\n" : "%s=%s\n"));
    }
    return String.join(yaml ? "---\n" : "#---\n", parts);
  }

  static String lines(Map<String, String> properties, String format) {
    return properties.entrySet().stream()
        .map(property -> format.formatted(property.getKey(), property.getValue()))
        .collect(Collectors.joining());
  }

  Map<String, String> properties() {
    Map<String, String> properties = new TreeMap<>();
    for (List<String> spellings : SCALARS) {
      if (below(4) == 0) {
        String name = oneOf(spellings);
        properties.put(name, name.equals("db.host") ? plainValue() : value());
      }
    }
    switch (below(6)) {
      case 0 -> properties.put("shop.hosts", plainValue() + "," + plainValue());
      case 1 -> {
        for (int index = below(3); index >= 0; index--) {
          properties.put("shop.hosts[" + index + "]", oneOf(List.of("x", "y")));
        }
      }
      default -> {}
    }
    return properties;
  }

  private String value() {
    return switch (below(9)) {
      case 0, 1 -> FOR_SPRING_CLOUD;
      case 2, 3 -> FOR_JASYPT;
      case 4 -> "at ${db.host:no host}";
      case 5 -> "";
      default -> plainValue();
    };
  }

  private String plainValue() {
    return "größe-" + values++;
  }
}
