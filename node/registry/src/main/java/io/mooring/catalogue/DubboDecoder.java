package io.mooring.catalogue;

import static io.mooring.api.registry.JsonFields.field;
import static io.mooring.catalogue.FrameworkFields.intAtLeast;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.registry.JsonFields;
import io.mooring.api.registry.JsonText;
import io.mooring.catalogue.Instance.Decoded;
import io.mooring.config.catalogue.Layout;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Decodes the interface-level and application-level registrations of Dubbo and dubbo-go. */
final class DubboDecoder {

  private DubboDecoder() {}

  /**
   * Decodes an interface provider. Its key ends with its URL, which contains all of its settings.
   */
  static Decoded decodeProvider(String encodedUrl) throws MalformedException {
    String[] url;
    try {
      url = URLDecoder.decode(encodedUrl, UTF_8).split("\\?", 2);
    } catch (IllegalArgumentException badEscape) {
      throw new MalformedException("the key does not end with an encoded URL");
    }
    if (!url[0].contains("://")) {
      throw new MalformedException("the key does not end with an encoded URL");
    }
    Map<String, String> settings = new TreeMap<>();
    for (String setting : url.length == 2 ? url[1].split("&", -1) : new String[0]) {
      String[] pair = setting.split("=", 2);
      if (!pair[0].isEmpty()) {
        settings.put(pair[0], pair.length == 2 ? pair[1] : "");
      }
    }
    boolean disabled =
        setting(settings, "enabled").equalsIgnoreCase("false")
            || setting(settings, "disabled").equalsIgnoreCase("true");
    return toDecoded(List.of(url[0]), settings, weight(settings), disabled);
  }

  /**
   * Decodes an application instance. dubbo-go also writes an {@code Enable} field and a weight
   * field.
   */
  static Decoded decodeApplication(JsonObject json) throws MalformedException {
    Map<String, String> metadata = JsonFields.strings(json, "metadata");
    boolean disabled =
        Stream.of("enabled", "enable", "healthy")
            .anyMatch(name -> Boolean.FALSE.equals(field(json, name)));
    int weight = intAtLeast(1, field(json, "weight"), weight(metadata));
    return toDecoded(urls(FrameworkFields.hostAndPort(json), metadata), metadata, weight, disabled);
  }

  /**
   * Returns one URL per protocol, since consumers connect to their protocol's port. The
   * application's own port comes first.
   */
  private static List<String> urls(Endpoint main, Map<String, String> metadata) {
    List<String> mainPortUrls = new ArrayList<>();
    List<String> others = new ArrayList<>();
    for (Object entry : protocols(metadata)) {
      if (entry instanceof JsonObject protocol) {
        int port = intAtLeast(1, field(protocol, "port"), 0);
        String address = new Endpoint("", main.host(), port).address();
        String url = JsonFields.text(protocol, "protocol") + "://" + address;
        if (port > 0 && Endpoint.parse(url) != null) {
          (port == main.port() ? mainPortUrls : others).add(url);
        }
      }
    }
    if (mainPortUrls.isEmpty()) {
      mainPortUrls.add(main.address());
    }
    mainPortUrls.addAll(others);
    return mainPortUrls;
  }

  private static JsonArray protocols(Map<String, String> metadata) {
    try {
      return JsonText.parseValue(metadata.getOrDefault("dubbo.endpoints", "[]"))
              instanceof JsonArray list
          ? list
          : new JsonArray();
    } catch (DecodeException e) {
      return new JsonArray();
    }
  }

  private static Decoded toDecoded(
      List<String> urls, Map<String, String> settings, int weight, boolean disabled) {
    String version = setting(settings, "version");
    Status status = disabled ? Status.DOWN : Status.UP;
    return new Decoded(Layout.DUBBO, urls, version, settings, weight, 0, status);
  }

  private static int weight(Map<String, String> settings) {
    String weight = setting(settings, "weight");
    return Math.max(0, intAtLeast(Integer.MIN_VALUE, weight, Instance.DEFAULT_WEIGHT));
  }

  /** Dubbo 2.7 writes a provider's inherited settings as {@code default.NAME}. */
  private static String setting(Map<String, String> settings, String name) {
    String own = settings.getOrDefault(name, "");
    return own.isEmpty() ? settings.getOrDefault("default." + name, "") : own;
  }
}
