package io.mooring.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.reader.ReaderException;

/**
 * Reads the configuration file: YAML or JSON of up to 1 MiB, with the names of flags as keys. etcd
 * ignores keys that it does not know, so files that work there have some; each gets a warning.
 */
final class ConfigFile {

  static final int MAX_BYTES = 1 << 20;

  /** Blocks of etcd's file format. The name of a flag is its block's prefix followed by the key. */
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

  /** Keys whose flag does not follow that rule; an empty name for those that have no flag. */
  private static final Map<String, String> IN_BLOCK =
      Map.of(
          "client-transport-security.allowed-cn", "client-cert-allowed-cn",
          "client-transport-security.allowed-hostname", "client-cert-allowed-hostname",
          "client-transport-security.skip-client-san-verification",
              "peer-skip-client-san-verification",
          "peer-transport-security.allowed-cn", "peer-cert-allowed-cn",
          "peer-transport-security.allowed-hostname", "peer-cert-allowed-hostname",
          "discovery-config.client.auth.token", "");

  /**
   * Keys that earlier releases of etcd had. Files still contain them, above all those that began as
   * a copy of etcd's sample file. etcd 3.7 ignores them, and so does Mooring.
   */
  private static final Set<String> REMOVED =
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
          "debug",
          "log-output",
          "log-package-levels");

  /** What a decoder makes of bytes that are not of its encoding. */
  private static final char MALFORMED = '\ufffd';

  private final Path path;
  private final Consumer<String> notes;
  private final Consumer<String> warnings;
  private final Map<String, String> values = new LinkedHashMap<>();

  private ConfigFile(Path path, Consumer<String> notes, Consumer<String> warnings) {
    this.path = path;
    this.notes = notes;
    this.warnings = warnings;
  }

  /**
   * Reads a file into values by flag name.
   *
   * @param notes receives a note for each key of etcd that has no effect
   * @param warnings receives a warning for each key that is unknown or repeated
   * @throws ConfigException names the file
   */
  static Map<String, String> read(Path path, Consumer<String> notes, Consumer<String> warnings) {
    ConfigFile file = new ConfigFile(path, notes, warnings);
    Node root = file.parse(file.readText());
    if (root instanceof MappingNode mapping) {
      file.readBlock("", mapping);
    } else if (root != null && !YamlDocument.isNull(root)) {
      throw file.refuse("must be a mapping of flag names to values");
    }
    return file.values;
  }

  /** Reads the keys of a block, whose name is empty for the top of the file. */
  private void readBlock(String block, MappingNode mapping) {
    String parent = block.isEmpty() ? "" : block + ".";
    for (Map.Entry<String, Node> entry : entries(parent, mapping).entrySet()) {
      String key = parent + entry.getKey();
      Node value = entry.getValue();
      if (!BLOCKS.containsKey(key)) {
        String name = BLOCKS.getOrDefault(block, "") + entry.getKey();
        String flag = name.equals("discovery-username") ? "discovery-user" : name;
        readKey(key, IN_BLOCK.getOrDefault(key, flag), value);
      } else if (value instanceof MappingNode inner) {
        readBlock(key, inner);
      } else if (!YamlDocument.isNull(value)) {
        throw refuse(key + " must be a mapping");
      }
    }
  }

  private Map<String, Node> entries(String parent, MappingNode mapping) {
    return YamlDocument.entries(
        mapping,
        name ->
            warn("key " + ConfigException.quote(parent + name) + " is repeated; the last wins"));
  }

  private void readKey(String key, String name, Node value) {
    Flag flag = FlagCatalogue.instance().find(name);
    if (name.startsWith("experimental-")) {
      notes.accept(name + " is accepted but has no effect: Mooring does not have this feature");
    } else if (REMOVED.contains(name) || (flag != null && flag.kind() == Flag.Kind.OPTIONAL)) {
      notes.accept(name + " has no effect: etcd has removed the feature");
    } else if (name.equals("config-file")) {
      warn("config-file is ignored: it cannot be set in a file");
    } else if (flag == null) {
      String hint = Nearest.flagHint(name, FlagCatalogue.instance().names(), "");
      warn("unknown key " + ConfigException.quote(key) + " is ignored" + hint);
    } else {
      String text = flag.kind() == Flag.Kind.PAIRS ? pairs(key, value) : text(key, value, ",");
      if (text.indexOf(MALFORMED) >= 0) {
        throw refuse(key + " must be UTF-8 text");
      }
      if (!text.isEmpty()) {
        values.put(name, text);
      }
    }
  }

  private String pairs(String key, Node value) {
    if (!(value instanceof MappingNode mapping)) {
      return text(key, value, "\n");
    }
    StringJoiner joined = new StringJoiner("\n");
    for (Map.Entry<String, Node> entry : entries(key + ".", mapping).entrySet()) {
      add(key, joined, entry.getKey() + "=" + text("each entry of " + key, entry.getValue(), ","));
    }
    return joined.toString();
  }

  private String text(String key, Node value, String separator) {
    StringJoiner joined = new StringJoiner(separator);
    for (Node item : value instanceof SequenceNode list ? list.getValue() : List.of(value)) {
      String text = YamlDocument.scalar(item);
      if (text == null) {
        throw refuse(key + " must be one value or a list of values");
      }
      add(key, joined, text);
    }
    return joined.toString();
  }

  private void add(String key, StringJoiner joined, String text) {
    joined.add(text);
    // Aliases can repeat a long value many times.
    if (joined.length() > MAX_BYTES) {
      throw refuse(key + " must not be longer than " + MAX_BYTES + " characters");
    }
  }

  private @Nullable Node parse(String text) {
    try {
      return YamlDocument.parse(text);
    } catch (MarkedYAMLException e) {
      String place = e.getProblemMark() == null ? "" : "line " + (e.getProblemMark().getLine() + 1);
      throw refuse(place + ": " + firstLine(e.getProblem()));
    } catch (ReaderException e) {
      throw refuse("must be UTF-8 text without control characters");
    } catch (YAMLException e) {
      throw refuse(firstLine(e.getMessage()));
    }
  }

  /**
   * Returns the text without its byte order mark. Windows PowerShell writes UTF-16. Other encodings
   * do no harm as long as they show only in comments.
   */
  private String readText() {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(path)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    } catch (NoSuchFileException e) {
      throw refuse("no such file");
    } catch (IOException e) {
      throw refuse("cannot be read: " + e.getMessage());
    }
    if (bytes.length > MAX_BYTES) {
      throw refuse("must not be larger than " + MAX_BYTES + " bytes");
    }
    int mark = bytes.length < 2 ? 0 : (bytes[0] & 0xff) << 8 | (bytes[1] & 0xff);
    boolean utf16 = mark == 0xfeff || mark == 0xfffe;
    String text = new String(bytes, utf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
    return text.startsWith("\ufeff") ? text.substring(1) : text;
  }

  private static String firstLine(@Nullable String message) {
    return message == null
        ? "not valid YAML"
        : message.lines().findFirst().orElse("").strip().replaceAll("\\p{Cc}", "?");
  }

  private ConfigException refuse(String rule) {
    return ConfigException.rule("config-file", path.toString(), rule);
  }

  private void warn(String text) {
    warnings.accept(String.valueOf(refuse(text).getMessage()));
  }
}
