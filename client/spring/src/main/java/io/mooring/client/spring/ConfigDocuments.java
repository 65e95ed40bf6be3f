package io.mooring.client.spring;

import io.mooring.client.KeyValue;
import java.io.IOException;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/** Reads keys that hold many properties, as YAML or in the format of {@link Properties}. */
final class ConfigDocuments {

  private static final String CONDITION = "spring.config.activate.";
  private static final String ON_PROFILE = CONDITION + "on-profile";
  private static final Pattern PART_END = Pattern.compile("(?m)^[#!]---[ \\t]*$");

  /** The message names the key and the line. It quotes nothing, since values may be secret. */
  static final class MalformedException extends Exception {
    private static final long serialVersionUID = 1;

    MalformedException(KeyValue document, String where) {
      super(
          ("the document " + document.key() + " does not parse" + where)
              .replaceAll("\\p{Cntrl}", "?"));
    }
  }

  private ConfigDocuments() {}

  static boolean isDocument(String key) {
    return key.endsWith(".yml") || key.endsWith(".yaml") || key.endsWith(".properties");
  }

  /** Returns the parts of a document that hold for some profiles; a later one overrides. */
  static List<Map<String, Object>> parse(KeyValue document, List<String> profiles)
      throws MalformedException {
    if (!document.value().isText()) {
      throw new MalformedException(document, ", since it is not UTF-8");
    }
    try {
      List<Map<String, Object>> parts =
          document.key().toString().endsWith(".properties") ? properties(document) : yaml(document);
      if (parts.stream()
          .flatMap(part -> part.keySet().stream())
          .anyMatch(name -> name.startsWith(CONDITION) && !name.startsWith(ON_PROFILE))) {
        throw new MalformedException(document, ", since on-profile is the only condition");
      }
      return parts.stream().filter(part -> isActive(part, profiles)).toList();
    } catch (MarkedYAMLException e) {
      throw new MalformedException(
          document,
          e.getProblemMark() == null ? "" : " in line " + (e.getProblemMark().getLine() + 1));
    } catch (IOException | RuntimeException e) {
      throw new MalformedException(document, "");
    }
  }

  private static List<Map<String, Object>> properties(KeyValue document) throws IOException {
    List<Map<String, Object>> parts = new ArrayList<>();
    for (String text : PART_END.split(document.value().toString().replaceFirst("^\ufeff", ""))) {
      Properties properties = new Properties();
      properties.load(new StringReader(text));
      Map<String, Object> part = new TreeMap<>();
      properties.forEach((name, value) -> part.put(name.toString(), value));
      parts.add(part);
    }
    return parts;
  }

  private static List<Map<String, Object>> yaml(KeyValue document) throws IOException {
    List<Map<String, Object>> parts = new ArrayList<>();
    for (PropertySource<?> source :
        new YamlPropertySourceLoader()
            .load("mooring", new ByteArrayResource(document.value().toArray()))) {
      Map<String, Object> part = new LinkedHashMap<>();
      for (String name : ((EnumerablePropertySource<?>) source).getPropertyNames()) {
        part.put(name, Objects.requireNonNullElse(source.getProperty(name), ""));
      }
      // Spring gives this name to a document that is a text or a list.
      if (!part.isEmpty()
          && part.keySet().stream().allMatch(name -> name.matches("document(\\[.*)?"))) {
        throw new IllegalArgumentException("no mapping");
      }
      parts.add(part);
    }
    return parts;
  }

  /** Takes the condition out of a part, or Spring would apply it to all parts. */
  private static boolean isActive(Map<String, Object> part, List<String> profiles) {
    List<String> expressions = new ArrayList<>();
    for (String name : List.copyOf(part.keySet())) {
      if (name.startsWith(ON_PROFILE)) {
        Stream.of(String.valueOf(part.remove(name)).split(","))
            .map(String::strip)
            .forEach(expressions::add);
      }
    }
    return expressions.isEmpty()
        || Profiles.of(expressions.toArray(String[]::new)).matches(profiles::contains);
  }
}
