package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.UnsafeByteOperations;
import io.mooring.config.catalogue.Source;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Maps a key to its service. The mapping depends only on the key, never on the value. Delete events
 * carry no value, so the catalog would otherwise need a second index by key.
 */
final class KeyNames {

  private KeyNames() {}

  /**
   * Returns the name of the key's service, or null for a key that the framework uses for something
   * other than an instance.
   */
  static @Nullable ServiceName serviceOf(Namespace namespace, Source source, byte[] key)
      throws MalformedException {
    String path = pathOf(namespace, source, key);
    if (Nodes.SOURCES.contains(source)) {
      if (!ServiceName.isValidSegment(path)) {
        throw new MalformedException("the key does not end with a node name");
      }
      return ServiceName.nodesOf(namespace);
    }
    String name = nameIn(source, path);
    return name == null ? null : new ServiceName(namespace, name);
  }

  /** Returns the instance that a TTL check key belongs to, or null if the key is malformed. */
  static @Nullable InstanceName ownerOfAliveKey(Namespace namespace, byte[] key) {
    try {
      String[] parts = pathOf(namespace, Source.ALIVE, key).split("/", 3);
      if (parts.length < 3) {
        return null;
      }
      ServiceName service =
          parts[0].isEmpty()
              ? ServiceName.nodesOf(namespace)
              : new ServiceName(namespace, parts[0]);
      return new InstanceName(service, parts[1]);
    } catch (MalformedException e) {
      return null;
    }
  }

  private static String pathOf(Namespace namespace, Source source, byte[] key)
      throws MalformedException {
    if (!UnsafeByteOperations.unsafeWrap(key).isValidUtf8()) {
      throw new MalformedException("the key is not valid UTF-8");
    }
    String path =
        new String(key, UTF_8).substring(namespace.root().length() + source.prefix().length());
    for (int i = 0; i < path.length(); i++) {
      if (Character.isISOControl(path.charAt(i))) {
        throw new MalformedException("the key contains a control character");
      }
    }
    return path;
  }

  private static @Nullable String nameIn(Source source, String path) throws MalformedException {
    return switch (source.layout()) {
      case MOORING -> source.equals(Source.OVERRIDES) ? directory(path) : serviceSegment(path);
      case KRATOS, KITEX, HERTZ -> directory(path);
      case GO_MICRO -> withoutDomain(directory(path));
      case GO_ZERO, GRPC ->
          path.isEmpty() || path.contains("/") ? directory(path) : lastSegment(source.prefix());
      case DUBBO -> dubboInterface(path);
      case SKYDNS -> domain(path);
    };
  }

  /** See {@link ServiceName#prefixesIn}. */
  static List<String> prefixesOf(Source source, String service) {
    String directory = source.prefix() + service + "/";
    return switch (source.layout()) {
      case GO_ZERO, GRPC ->
          List.of(service.equals(lastSegment(source.prefix())) ? source.prefix() : directory);
      // A key segment may itself contain dots, so the directory cannot be derived from the name.
      case SKYDNS -> List.of(source.prefix());
      // The name may be preceded by any domain.
      case GO_MICRO -> List.of(source.prefix(), directory);
      default -> List.of(directory);
    };
  }

  private static String directory(String path) throws MalformedException {
    int slash = path.lastIndexOf('/');
    if (slash <= 0 || slash == path.length() - 1) {
      throw new MalformedException("the key does not end with NAME/ID");
    }
    return path.substring(0, slash);
  }

  /** go-micro 2.9 and 3 put a domain before the name. The name itself never contains a slash. */
  private static String withoutDomain(String directory) throws MalformedException {
    String name = directory.substring(directory.lastIndexOf('/') + 1);
    if (name.isEmpty()) {
      throw new MalformedException("the key does not end with NAME/ID");
    }
    return name;
  }

  /**
   * Returns the name in {@code NAME/ID}. Returns null for a bare name, because Dubbo creates a key
   * for each application's directory.
   */
  private static @Nullable String serviceSegment(String path) throws MalformedException {
    if (!path.contains("/")) {
      return null;
    }
    String name = directory(path);
    if (name.contains("/")) {
      throw new MalformedException("the service name or instance ID contains a slash");
    }
    return name;
  }

  private static String lastSegment(String prefix) {
    int end = prefix.length() - 1;
    return prefix.substring(prefix.lastIndexOf('/', end - 1) + 1, end);
  }

  /**
   * Returns the interface of a provider key, or null for directories, consumers, routing rules and
   * configuration.
   */
  private static @Nullable String dubboInterface(String path) {
    String[] parts = path.split("/", -1);
    return parts.length == 3 && !parts[0].isEmpty() && parts[1].equals("providers")
        ? parts[0]
        : null;
  }

  /**
   * Returns the domain name of a SkyDNS key, or null for the configuration and reverse records that
   * share the prefix.
   */
  private static @Nullable String domain(String path) throws MalformedException {
    if (path.equals("config") || path.startsWith("arpa/in-addr/") || path.startsWith("arpa/ip6/")) {
      return null;
    }
    // CoreDNS reads all keys under a name's directory, including the directory key itself.
    boolean isDirectory = path.length() > 1 && path.endsWith("/");
    String directory = isDirectory ? path.substring(0, path.length() - 1) : directory(path);
    List<String> labels = new ArrayList<>(List.of(directory.split("/", -1)));
    Collections.reverse(labels);
    return String.join(".", labels);
  }

  /** Returns the offset of a key's last segment. */
  static int lastSegmentOffset(byte[] key) {
    int start = key.length;
    while (start > 0 && key[start - 1] != '/') {
      start--;
    }
    return start;
  }

  static String lastSegment(byte[] key) {
    int start = lastSegmentOffset(key);
    return new String(key, start, key.length - start, UTF_8);
  }
}
