package io.mooring.config;

import io.mooring.api.error.Secrets;
import io.mooring.api.os.ByteOrderMark;
import io.mooring.base.IoReason;
import io.mooring.base.ParseFailure;
import io.mooring.config.YamlDocument.Entry;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.SequenceNode;

/**
 * Reads the configuration file: up to 1 MiB of YAML or JSON, with flag names as keys. The keys of
 * etcd 3.4 to 3.7 are accepted even if they have no effect here. Any other key is rejected, unless
 * it only defines a YAML anchor.
 *
 * <p>The error suggests a setting if the key differs from it by a typo, underscores, camel case or
 * wrong nesting.
 */
final class ConfigFile {

  static final int MAX_BYTES = 1 << 20;

  /**
   * Maps each block of etcd's file format to a prefix. The flag name is that prefix followed by the
   * key.
   */
  private static final Map<String, String> BLOCKS =
      Map.of(
          "client-transport-security", "",
          "peer-transport-security", "peer-",
          "socket-options", "socket-",
          "discovery-config", "discovery-",
          "discovery-config.client", "discovery-",
          "discovery-config.client.secure", "discovery-",
          "discovery-config.client.auth", "discovery-",
          "discovery-config.secure", "discovery-",
          "discovery-config.auth", "discovery-");

  /** Exceptions to the naming rule of {@link #BLOCKS}. */
  private static final Map<String, String> IRREGULAR_KEYS =
      Map.of(
          "client-transport-security.allowed-cn", "client-cert-allowed-cn",
          "client-transport-security.allowed-hostname", "client-cert-allowed-hostname",
          "client-transport-security.skip-client-san-verification",
              "peer-skip-client-san-verification",
          "peer-transport-security.allowed-cn", "peer-cert-allowed-cn",
          "peer-transport-security.allowed-hostname", "peer-cert-allowed-hostname",
          // The sample file of etcd 3.3 has this spelling, and many files are copies of it.
          "peer-transport-security.peer-client-cert-auth", "peer-client-cert-auth");

  /** Keys of etcd's file format that have no flag, by their paths. */
  private static final Set<String> UNSUPPORTED_KEYS =
      Set.of(
          "grpc-additional-server-options",
          "discovery-config.client.max-request-bytes",
          "discovery-config.client.max-recv-bytes",
          "discovery-config.client.secure.server-name",
          "discovery-config.client.auth.token");

  /**
   * Keys from earlier etcd releases. They are still common, especially in files copied from etcd's
   * sample. etcd 3.7 ignores them, and so does Mooring.
   */
  private static final Set<String> REMOVED_KEYS =
      Set.of(
          "discovery",
          "discovery-proxy",
          "proxy",
          "proxy-failure-wait",
          "proxy-refresh-interval",
          "proxy-dial-timeout",
          "proxy-write-timeout",
          "proxy-read-timeout",
          "enable-v2",
          "enable-v2v3",
          "enable-v2-discovery",
          "next-cluster-version-compatible",
          "wait-cluster-ready-timeout",
          "debug",
          "log-output",
          "log-package-levels");

  private static final String EXPERIMENTAL = "experimental-";

  /**
   * The search for misplaced settings does not descend into key paths longer than this, because
   * every nested key repeats the path.
   */
  private static final int MAX_NESTED_KEY_LENGTH = 200;

  /** The replacement character, which the decoder substitutes for malformed input. */
  private static final char MALFORMED = '\ufffd';

  private final Path path;
  private final Settings settings;
  private final Map<String, String> values = new LinkedHashMap<>();

  /** The unknown blocks already searched. Aliases can repeat a block, even recursively. */
  private final Set<Node> searched = Collections.newSetFromMap(new IdentityHashMap<>());

  private ConfigFile(Path path, Settings settings) {
    this.path = path;
    this.settings = settings;
  }

  /**
   * Reads a file and returns its values by flag name.
   *
   * @param settings receives a report for each key that is unknown, repeated or has no effect
   * @throws ConfigException if the file is unreadable or invalid; the message names the file
   */
  static Map<String, String> read(Path path, Settings settings) {
    ConfigFile file = new ConfigFile(path, settings);
    String text = file.readText();
    Node root = file.parse(text);
    if (root instanceof MappingNode mapping) {
      file.readBlock("", mapping);
    } else if (root != null && !YamlDocument.isNull(root)) {
      throw file.invalid("must be a mapping of flag names to values" + PastedText.yamlHint(text));
    }
    return file.values;
  }

  /** Returns whether the name belongs to an experimental or removed etcd feature. */
  static boolean isObsolete(String name) {
    return name.startsWith(EXPERIMENTAL) || REMOVED_KEYS.contains(name);
  }

  /** Reads the keys of a block. The top level has an empty block name. */
  private void readBlock(String block, MappingNode mapping) {
    for (Map.Entry<String, Entry> entry : entries(block, mapping).entrySet()) {
      String key = qualifiedKey(block, entry.getKey());
      Node value = entry.getValue().value();
      if (!BLOCKS.containsKey(key)) {
        String name = BLOCKS.getOrDefault(block, "") + entry.getKey();
        String flag = name.equals("discovery-username") ? "discovery-user" : name;
        readKey(block, entry.getValue(), IRREGULAR_KEYS.getOrDefault(key, flag));
      } else if (value instanceof MappingNode inner) {
        readBlock(key, inner);
      } else if (!YamlDocument.isNull(value)) {
        throw invalid(key + " must be a mapping");
      }
    }
  }

  private static String qualifiedKey(String block, String key) {
    return block.isEmpty() ? key : block + "." + key;
  }

  private Map<String, Entry> entries(String block, MappingNode mapping) {
    return YamlDocument.entries(
        mapping,
        name ->
            warn(
                "key "
                    + ConfigException.quote(qualifiedKey(block, name))
                    + " is repeated; using the last value"));
  }

  private void readKey(String block, Entry entry, String name) {
    String key = qualifiedKey(block, entry.key());
    Node value = entry.value();
    Flag flag = FlagCatalogue.instance().find(name);
    if (name.startsWith(EXPERIMENTAL)) {
      settings.note(
          Secrets.safePrefix(name)
              + " is accepted but has no effect: Mooring does not have this feature");
    } else if (isObsolete(name) || (flag != null && flag.kind() == Flag.Kind.OPTIONAL)) {
      settings.note(name + " has no effect: etcd has removed the feature");
      misplacedSettings(key, value)
          .forEach(settings::rejectUnknown); // For example, under a "config" key.
    } else if (name.equals("config-file")) {
      warn("config-file is ignored: it cannot be set in a file");
    } else if (UNSUPPORTED_KEYS.contains(key.toLowerCase(Locale.ROOT))) {
      warn(key + " is ignored: Mooring does not have this feature");
    } else if (entry.key().equals("ca-file") && YamlDocument.isNull(value)) {
      // The sample file of etcd 3.3 lists this key without a value.
      settings.note(key + " has no effect: etcd has replaced it with trusted-ca-file");
    } else if (flag == null) {
      rejectUnknown(block, entry);
    } else {
      String text =
          flag.kind() == Flag.Kind.PAIRS ? readPairs(key, value) : readValue(key, value, ",");
      if (text.indexOf(MALFORMED) >= 0) {
        throw invalid(key + " must be UTF-8 text");
      }
      if (!text.isEmpty()) {
        values.put(name, text);
      }
    }
  }

  private void rejectUnknown(String block, Entry entry) {
    String key = qualifiedKey(block, entry.key());
    String suggestedName =
        entry.value() instanceof MappingNode
            ? Suggestions.closest(key, keysWithMappings())
            : suggestedKey(block, entry.key());
    // An anchor's key is chosen freely, so it may resemble a setting by chance, as "dir" does.
    if (entry.definesAnchor()
        && (suggestedName == null || Suggestions.nameDistance(key, suggestedName) > 1)) {
      settings.note(
          "key " + ConfigException.quote(key) + " is not a setting; it only defines a YAML anchor");
      return;
    }
    if (suggestedName == null && YamlDocument.isNull(entry.value())) {
      // Omit the key: without a value, it may be the part of an unquoted password that follows a
      // comma.
      int line = entry.value().getStartMark().getLine() + 1;
      String subject = String.valueOf(invalid("an unknown key on line " + line).getMessage());
      settings.rejectUnknown(UnknownSetting.of(subject, null));
      return;
    }
    List<UnknownSetting> nestedSettings =
        suggestedName == null ? misplacedSettings(key, entry.value()) : List.of();
    (nestedSettings.isEmpty() ? List.of(unknown(key, suggestedName)) : nestedSettings)
        .forEach(settings::rejectUnknown);
  }

  private static List<String> keysWithMappings() {
    Stream<String> flags =
        FlagCatalogue.instance().all().stream()
            .filter(flag -> flag.kind() == Flag.Kind.PAIRS)
            .map(Flag::name);
    return Stream.concat(BLOCKS.keySet().stream(), flags).sorted().toList();
  }

  /**
   * Returns the key that was probably intended, including its location, or null if none is similar.
   */
  private static @Nullable String suggestedKey(String block, String written) {
    FlagGuess topLevelGuess = FlagGuess.of(written, FlagGuess.suggestableFlags());
    if (block.isEmpty()) {
      return topLevelGuess == null ? null : topLevelGuess.name();
    }
    FlagGuess blockGuess = FlagGuess.of(written, keysOf(block));
    if (topLevelGuess != null
        && (blockGuess == null || topLevelGuess.distance() < blockGuess.distance())) {
      return topLevelGuess.name() + " at the top level";
    }
    return blockGuess == null ? null : qualifiedKey(block, blockGuess.name());
  }

  private static List<String> keysOf(String block) {
    return Stream.concat(
            withoutPrefix(FlagGuess.suggestableFlags(), BLOCKS.getOrDefault(block, "")),
            withoutPrefix(IRREGULAR_KEYS.keySet(), block + ".").sorted())
        .toList();
  }

  private static Stream<String> withoutPrefix(Collection<String> names, String prefix) {
    return names.stream()
        .filter(name -> name.startsWith(prefix))
        .map(name -> name.substring(prefix.length()));
  }

  /**
   * If any key nested under an unknown key resembles a setting, returns all of the nested keys.
   * Otherwise returns an empty list.
   */
  private List<UnknownSetting> misplacedSettings(String key, Node value) {
    List<UnknownSetting> found = new ArrayList<>();
    if (value instanceof MappingNode) {
      collectKeys(key, value, found);
    }
    return found.stream().anyMatch(each -> each.suggestion() != null) ? found : List.of();
  }

  private void collectKeys(String key, Node value, List<UnknownSetting> found) {
    if (!(value instanceof MappingNode mapping) || key.length() > MAX_NESTED_KEY_LENGTH) {
      found.add(unknown(key, suggestedKey("", key)));
    } else if (searched.add(mapping)) {
      for (Entry inner : YamlDocument.entries(mapping, repeated -> {}).values()) {
        collectKeys(qualifiedKey(key, inner.key()), inner.value(), found);
      }
    }
  }

  private UnknownSetting unknown(String key, @Nullable String suggestedName) {
    return UnknownSetting.of(
        String.valueOf(invalid("unknown key").getMessage()), key, suggestedName);
  }

  private String readPairs(String key, Node value) {
    if (!(value instanceof MappingNode mapping)) {
      return readValue(key, value, "\n");
    }
    StringJoiner joined = new StringJoiner("\n");
    for (Map.Entry<String, Entry> entry : entries(key, mapping).entrySet()) {
      appendChecked(
          key,
          joined,
          entry.getKey() + "=" + readValue("each entry of " + key, entry.getValue().value(), ","));
    }
    return joined.toString();
  }

  private String readValue(String key, Node value, String separator) {
    StringJoiner joined = new StringJoiner(separator);
    for (Node item : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
      String text = YamlDocument.scalar(item);
      if (text == null) {
        throw invalid(key + " must be one value or a list of values");
      }
      appendChecked(key, joined, text);
    }
    return joined.toString();
  }

  private void appendChecked(String key, StringJoiner joined, String text) {
    joined.add(text);
    // Aliases can repeat a long value many times.
    if (joined.length() > MAX_BYTES) {
      throw invalid(key + " must not be longer than " + MAX_BYTES + " characters");
    }
  }

  private @Nullable Node parse(String text) {
    try {
      return YamlDocument.parse(text, this::rejectExtraDocument);
    } catch (YAMLException e) {
      throw invalid("invalid YAML: " + ParseFailure.describe(e) + PastedText.yamlHint(text));
    }
  }

  private void rejectExtraDocument() {
    settings.rejectUnknown(
        new UnknownSetting(
            String.valueOf(invalid("text after the first YAML document").getMessage()),
            "; remove the --- separator",
            "one YAML document in config-file"));
  }

  /**
   * Reads the file as UTF-8 or UTF-16. Other encodings are tolerated as long as they affect only
   * comments.
   */
  private String readText() {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(path)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (NoSuchFileException e) {
      throw invalid("no such file" + PastedText.hint(path.toString()));
    } catch (IOException e) {
      throw invalid("cannot be read: " + IoReason.withoutPath(e));
    }
    if (bytes.length > MAX_BYTES) {
      throw invalid("must not be larger than " + MAX_BYTES + " bytes");
    }
    return new String(ByteOrderMark.remove(bytes), StandardCharsets.UTF_8);
  }

  private ConfigException invalid(String rule) {
    return ConfigException.invalidFile("config-file", path.toString(), rule);
  }

  private void warn(String text) {
    settings.warn(String.valueOf(invalid(text).getMessage()));
  }
}
