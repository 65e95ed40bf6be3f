package io.mooring.client.spring;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.mooring.client.KeyValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.springframework.boot.cloud.CloudPlatform;
import org.springframework.boot.context.properties.bind.BindException;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.env.OriginTrackedMapPropertySource;
import org.springframework.boot.env.PropertiesPropertySourceLoader;
import org.springframework.boot.env.YamlPropertySourceLoader;
import org.springframework.boot.origin.OriginTrackedValue;
import org.springframework.boot.origin.TextResourceOrigin;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Profiles;
import org.springframework.core.env.PropertySource;
import org.springframework.core.io.ByteArrayResource;
import org.springframework.core.io.Resource;
import org.springframework.util.StringUtils;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * Converts keys to property sources. Documents are parsed by Boot's loaders, and each value records
 * its key as its origin.
 */
final class ConfigDocuments {

  /**
   * Document extensions in order of increasing precedence. As with Boot's files, the order applies
   * to documents whose names differ only in the extension.
   */
  private static final List<String> EXTENSIONS = List.of("yaml", "yml", "properties");

  private static final ConfigurationPropertyName ACTIVATE =
      ConfigurationPropertyName.of("spring.config.activate");
  private static final ConfigurationPropertyName ON_PROFILE = ACTIVATE.append("on-profile");
  private static final ConfigurationPropertyName ON_PLATFORM = ACTIVATE.append("on-cloud-platform");
  private static final List<ConfigurationPropertyName> CONDITIONS =
      List.of(ON_PROFILE, ON_PLATFORM);

  /**
   * Matches an escaped ASCII character, or a non-ASCII character (escaped or not), which is
   * captured in group 1.
   */
  private static final Pattern ESCAPE_OR_NON_ASCII =
      Pattern.compile("\\\\\\p{ASCII}|\\\\?(\\P{ASCII})");

  private ConfigDocuments() {}

  static boolean isDocument(String key) {
    return formatRank(key) >= 0;
  }

  /** Returns the precedence of a document's format, or -1 if the key is a single property. */
  static int formatRank(String key) {
    return EXTENSIONS.indexOf(
        Objects.requireNonNullElse(StringUtils.getFilenameExtension(key), ""));
  }

  /**
   * Returns the property sources for a directory's documents, followed by one source for all of its
   * other keys.
   */
  static List<PropertySource<?>> sources(String directory, List<KeyValue> keys) {
    List<PropertySource<?>> sources = new ArrayList<>();
    Map<String, Object> properties = new LinkedHashMap<>();
    for (KeyValue keyValue : keys) {
      String key = keyValue.key().toString();
      if (isDocument(key)) {
        sources.addAll(parse(keyValue));
      } else if (!key.endsWith("/")) {
        TextResourceOrigin origin = new TextResourceOrigin(resource(key, new byte[0]), null);
        properties.put(
            key.substring(directory.length()).replace('/', '.'),
            OriginTrackedValue.of(keyValue.value().toString(), origin));
      }
    }
    if (!properties.isEmpty()) {
      String name = "Mooring keys in '" + directory + "'";
      sources.add(new OriginTrackedMapPropertySource(name, properties, true));
    }
    return sources;
  }

  /**
   * Returns one property source for each part of a multi-document file.
   *
   * @throws ConfigRejection if the document cannot be parsed
   */
  static List<PropertySource<?>> parse(KeyValue document) {
    if (!document.value().isText()) {
      throw malformed(document, ": not valid UTF-8");
    }
    List<PropertySource<?>> parts;
    try {
      parts = load(document);
    } catch (MarkedYAMLException e) {
      boolean hasLine = e.getProblemMark() != null;
      throw malformed(document, hasLine ? " at line " + (e.getProblemMark().getLine() + 1) : "");
    } catch (IOException | RuntimeException e) {
      throw malformed(document, "");
    }

    for (PropertySource<?> part : parts) {
      List<String> names = List.of(((EnumerablePropertySource<?>) part).getPropertyNames());
      // Spring uses this property name if the top level of a YAML document is a scalar or a list.
      if (!names.isEmpty() && names.stream().allMatch(name -> name.matches("document(\\[.*)?"))) {
        throw malformed(document, ": the top level must be a mapping");
      }
      if (names.stream().anyMatch(ConfigDocuments::isUnknownCondition)) {
        throw malformed(
            document, ": unsupported condition; the supported conditions are " + CONDITIONS);
      }
      for (ConfigurationPropertyName condition : CONDITIONS) {
        if (isMalformed(condition, part)) {
          throw malformed(document, ": invalid value for " + condition);
        }
      }
    }
    return parts;
  }

  private static List<PropertySource<?>> load(KeyValue document) throws IOException {
    String key = document.key().toString();
    if (key.endsWith(".properties")) {
      byte[] text = escapeNonAscii(document.value().toString()).getBytes(US_ASCII);
      return new PropertiesPropertySourceLoader().load(describe(key), resource(key, text));
    }
    byte[] text = document.value().toArray();
    return new YamlPropertySourceLoader().load(describe(key), resource(key, text));
  }

  /**
   * Escapes non-ASCII characters, because values are UTF-8 but Boot reads properties as ISO 8859-1.
   */
  private static String escapeNonAscii(String text) {
    String withoutByteOrderMark = text.replaceFirst("^\ufeff", "");
    return ESCAPE_OR_NON_ASCII
        .matcher(withoutByteOrderMark)
        .replaceAll(match ->
            Matcher.quoteReplacement(
                match.group(1) == null ? match.group() : unicodeEscapes(match.group(1))));
  }

  private static String unicodeEscapes(String text) {
    return text.chars()
        .mapToObj(unit -> String.format(Locale.ROOT, "\\u%04x", unit))
        .collect(Collectors.joining());
  }

  /**
   * Detects a misspelled activation condition. Boot would ignore it and apply that part of the
   * document to all profiles.
   */
  private static boolean isUnknownCondition(String property) {
    ConfigurationPropertyName name = ConfigurationPropertyName.adapt(property, '.');
    return ACTIVATE.isAncestorOf(name)
        && CONDITIONS.stream().noneMatch(known -> known.equals(name) || known.isAncestorOf(name));
  }

  /**
   * Validates a condition by binding it as Boot will. A condition with a placeholder is accepted,
   * because its value depends on other sources.
   */
  private static boolean isMalformed(ConfigurationPropertyName condition, PropertySource<?> part) {
    Binder binder = new Binder(ConfigurationPropertySources.from(part));
    try {
      String[] values =
          binder.bind(condition, Bindable.of(String[].class)).orElseGet(() -> new String[0]);
      if (values.length == 0 || String.join(",", values).contains("${")) {
        return false;
      }
      if (condition.equals(ON_PROFILE)) {
        var _ = Profiles.of(values);
      } else {
        var _ = binder.bind(condition, Bindable.of(CloudPlatform.class));
      }
      return false;
    } catch (BindException | IllegalArgumentException e) {
      return true;
    }
  }

  /**
   * Creates a parse error. Values may be secret, so the error neither quotes the document nor has a
   * cause that might.
   */
  private static ConfigRejection malformed(KeyValue document, String detail) {
    return new ConfigRejection("cannot parse document " + document.key() + detail);
  }

  private static Resource resource(String key, byte[] content) {
    return new ByteArrayResource(content) {
      @Override
      public String getDescription() {
        return describe(key);
      }
    };
  }

  private static String describe(String key) {
    return "Mooring key '" + key + "'";
  }
}
