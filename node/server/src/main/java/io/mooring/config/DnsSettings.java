package io.mooring.config;

import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The settings of the DNS server for the service catalog.
 *
 * @param listen the listen address, whose port may be 0; null if DNS is disabled
 * @param domain the domain's labels from left to right, in lowercase
 * @param ttlSeconds how long responses, including negative ones, may be cached
 * @param prefixes only instances whose keys start with one of these are served. If empty, all
 *     instances are served, or none when authentication is enabled
 * @param rateLimit maximum datagrams per second to one address; 0 for no limit
 * @param maxUdpBytes maximum datagram size, if the client accepts that size
 * @param maxRecords maximum records in the response for one name, at least 1
 * @param labelOwners services that keep their usual label even if other service names map to it
 * @param datacenter an optional label between {@code service} and the domain
 */
public record DnsSettings(
    @Nullable InetSocketAddress listen,
    List<String> domain,
    int ttlSeconds,
    List<String> prefixes,
    int rateLimit,
    int maxUdpBytes,
    int maxRecords,
    List<String> labelOwners,
    String datacenter) {

  /** Leaves room for the longest name under the domain. */
  private static final int MAX_DOMAIN_LENGTH = 100;

  private static final long MAX_TTL_NS = TimeUnit.DAYS.toNanos(1);

  static DnsSettings read(Settings settings) {
    InetSocketAddress listen = listen(settings.get("listen-dns"));
    if (listen != null && !settings.get("catalogue").isTrue()) {
      throw settings
          .get("listen-dns")
          .invalid("requires the service catalog; remove --catalogue=false");
    }
    int maxRecords = (int) settings.get("dns-max-records").number(0, 65_535);
    return new DnsSettings(
        listen,
        domain(settings.get("dns-domain")),
        ttlSeconds(settings.get("dns-ttl")),
        settings.get("dns-prefixes").list(),
        (int) settings.get("dns-rate-limit").number(0, 10_000_000),
        (int) settings.get("dns-max-udp-bytes").number(512, 16 << 10),
        maxRecords == 0 ? Integer.MAX_VALUE : maxRecords,
        settings.get("dns-label-owners").list(),
        datacenter(settings.get("dns-datacenter")));
  }

  private static String datacenter(Setting setting) {
    String label = setting.text().toLowerCase(Locale.ROOT);
    if (!label.matches("(?!(service|addr|ns)$)[a-z0-9][a-z0-9_-]{0,62}")) {
      throw setting.invalid("must be one label such as dc1, and not service, addr or ns");
    }
    return label;
  }

  private static @Nullable InetSocketAddress listen(Setting setting) {
    if (setting.text().isEmpty()) {
      return null;
    }
    Matcher parts = Pattern.compile("(\\[.+]|[^:]+):([0-9]{1,5})").matcher(setting.text());
    String rule = "must be an IP address and a port, such as 127.0.0.1:8600 or [::]:53";
    if (!parts.matches() || Integer.parseInt(parts.group(2)) > 65_535) {
      throw setting.invalid(rule);
    }
    String host = parts.group(1).equalsIgnoreCase("localhost") ? "127.0.0.1" : parts.group(1);
    InetAddress address = NetUtil.createInetAddressFromIpAddressString(host);
    if (address == null) {
      throw setting.invalid(rule);
    }
    return new InetSocketAddress(address, Integer.parseInt(parts.group(2)));
  }

  private static List<String> domain(Setting setting) {
    String domain = setting.text().toLowerCase(Locale.ROOT).replaceFirst("\\.$", "");
    List<String> labels = List.of(domain.split("\\.", -1));
    if (domain.length() > MAX_DOMAIN_LENGTH
        || !labels.stream().allMatch(label -> label.matches("(?!-)[a-z0-9-]{1,63}(?<!-)"))) {
      throw setting.invalid(
          "must be a domain such as mooring.internal, of at most %s characters"
              .formatted(MAX_DOMAIN_LENGTH));
    }
    return labels;
  }

  private static int ttlSeconds(Setting setting) {
    long ns = setting.durationNs();
    if (ns > MAX_TTL_NS || ns % TimeUnit.SECONDS.toNanos(1) != 0) {
      throw setting.invalid("must be whole seconds from 0s to 24h");
    }
    return (int) TimeUnit.NANOSECONDS.toSeconds(ns);
  }
}
