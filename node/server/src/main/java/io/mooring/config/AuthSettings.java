package io.mooring.config;

import io.mooring.config.NodeConfig.Auth;
import io.mooring.config.NodeConfig.Jwt;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Reads the settings for passwords and tokens. */
final class AuthSettings {

  /** The value that etcd uses when {@code auth-token-ttl} is 0. */
  private static final long DEFAULT_TTL_SECONDS = 300;

  /** A signed token states its expiry in whole seconds. */
  private static final long MIN_JWT_TTL_NS = TimeUnit.SECONDS.toNanos(1);

  private static final List<String> ALGORITHMS =
      Stream.concat(
              Stream.of("RS", "PS", "ES", "HS")
                  .flatMap(family -> Stream.of(family + 256, family + 384, family + 512)),
              Stream.of("EdDSA"))
          .toList();

  private static final Set<String> JWT_OPTIONS =
      Set.of("sign-method", "pub-key", "priv-key", "ttl");

  private AuthSettings() {}

  static Auth read(Settings settings) {
    long ttlSeconds = settings.get("auth-token-ttl").number(0, Long.MAX_VALUE);
    long ttlNs = TimeUnit.SECONDS.toNanos(ttlSeconds == 0 ? DEFAULT_TTL_SECONDS : ttlSeconds);
    return new Auth(
        settings.get("bcrypt-cost").count(),
        Math.min(ttlNs, Setting.MAX_DURATION_NS),
        readJwt(settings));
  }

  private static @Nullable Jwt readJwt(Settings settings) {
    Setting setting = settings.get("auth-token");
    List<String> parts = List.of(setting.text().split(",", -1));
    String type = parts.get(0).strip().toLowerCase(Locale.ROOT);
    if (!Set.of("", "simple", "jwt").contains(type)) {
      throw setting.invalid("must be simple, or jwt with options such as jwt,sign-method=RS256");
    }
    Map<String, String> options = parseOptions(setting, parts.subList(1, parts.size()));
    Set<String> supportedOptions = type.equals("jwt") ? JWT_OPTIONS : Set.of();
    for (String option : options.keySet()) {
      if (!supportedOptions.contains(option)) {
        settings.rejectUnknown(setting.unknown("option", option, supportedOptions));
      }
    }
    if (!type.equals("jwt")) {
      return null;
    }
    return new Jwt(
        parseAlgorithm(setting, options.getOrDefault("sign-method", "")),
        setting.path(options.getOrDefault("pub-key", "")),
        setting.path(options.getOrDefault("priv-key", "")),
        parseTtlNs(setting, options.getOrDefault("ttl", "")));
  }

  private static Map<String, String> parseOptions(Setting setting, List<String> parts) {
    Map<String, String> options = new HashMap<>();
    for (String part : parts) {
      if (part.isBlank()) {
        continue;
      }
      String[] pair = part.split("=", -1);
      if (pair.length != 2) {
        throw setting.invalid("options must be name=value, comma separated");
      }
      if (options.put(pair[0].strip(), pair[1].strip()) != null) {
        throw setting.invalid(
            "option " + ConfigException.quote(pair[0]) + " is specified more than once");
      }
    }
    return options;
  }

  private static String parseAlgorithm(Setting setting, String method) {
    return ALGORITHMS.stream()
        .filter(method::equalsIgnoreCase)
        .findFirst()
        .orElseThrow(
            () -> setting.invalid("sign-method must be one of " + String.join(", ", ALGORITHMS)));
  }

  private static long parseTtlNs(Setting setting, String text) {
    Long ns = GoDuration.parse(text.isEmpty() ? "5m" : text);
    if (ns == null) {
      throw setting.invalid("ttl must be a duration such as 5m");
    }
    if (ns < MIN_JWT_TTL_NS) {
      setting.warn("ttl is raised to the minimum of 1s");
    }
    return Math.clamp(ns, MIN_JWT_TTL_NS, Setting.MAX_DURATION_NS);
  }
}
