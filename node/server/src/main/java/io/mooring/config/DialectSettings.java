package io.mooring.config;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.base.Check;
import io.mooring.base.MemberUrl;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The settings of an enabled compatibility API.
 *
 * @param name see {@link DialectFlags#name}
 * @param namespace the namespace for requests that do not specify one
 * @param options the values of the API's own flags, by {@link DialectFlags.Option#name}
 */
public record DialectSettings(
    String name, URI listen, String namespace, Map<String, String> options) {

  static List<DialectSettings> read(Settings settings) {
    List<DialectSettings> all = new ArrayList<>();
    for (DialectFlags dialect : FlagCatalogue.instance().dialects()) {
      Setting listen = settings.get("listen-" + dialect.name());
      Setting namespace = settings.get(dialect.name() + "-namespace");
      if (!NamespaceKeys.isValidName(namespace.text())) {
        throw namespace.invalid(
            "must be at most 63 lowercase letters, digits and hyphens, and must not start or end"
                + " with a hyphen");
      }
      Map<String, String> options = new HashMap<>();
      for (DialectFlags.Option option : dialect.options()) {
        Setting setting = settings.get(dialect.name() + "-" + option.name());
        if (!setting.text().matches(option.pattern())) {
          throw setting.invalid(option.rule());
        }
        if (listen.text().isEmpty() && !setting.text().equals(option.defaultValue())) {
          setting.warn("has no effect without " + listen.flag().name());
        }
        options.put(option.name(), setting.text());
      }

      if (listen.text().isEmpty()) {
        continue;
      }
      if (!settings.get("catalogue").isTrue()) {
        throw listen.invalid("requires the service catalog; remove --catalogue=false");
      }
      all.add(
          new DialectSettings(
              dialect.name(), parseListenUrl(listen), namespace.text(), Map.copyOf(options)));
    }
    return List.copyOf(all);
  }

  private static URI parseListenUrl(Setting setting) {
    String rule = "must be an IP address and a port, as in 0.0.0.0:8080 or https://[::]:8443";
    URI url;
    try {
      url = new URI(setting.text().contains("://") ? setting.text() : "http://" + setting.text());
    } catch (URISyntaxException e) {
      throw setting.invalid(rule);
    }
    if (MemberUrl.validationError(url) != null
        || MemberUrl.socketPath(url) != null
        || !(MemberUrl.hasIpAddress(url) || MemberUrl.host(url).equals("localhost"))) {
      throw setting.invalid(rule);
    }
    return url;
  }

  /** Returns the name of the flag that sets the listen address. */
  public String flag() {
    return "listen-" + name;
  }

  public String option(String option) {
    return Check.present(options.get(option), "undeclared option");
  }

  /** Omits the options, which may contain passwords. */
  @Override
  public String toString() {
    return name + " at " + listen;
  }
}
