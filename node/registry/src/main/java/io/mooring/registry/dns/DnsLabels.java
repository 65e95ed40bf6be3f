package io.mooring.registry.dns;

import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/** Maps service names to DNS labels. Users put these labels in their configuration files. */
final class DnsLabels {

  /** Leaves room for the leading underscore in {@code _name._tcp}. */
  private static final int MAX_LENGTH = Wire.MAX_LABEL_BYTES - 1;

  private static final int CHECKSUM_LENGTH = 8;
  private static final Pattern OTHER_CHARACTER = Pattern.compile("[^A-Za-z0-9-]");
  private static final Pattern OUTER_HYPHENS = Pattern.compile("^-+|(?<!-)-+$");

  private static final Pattern WITH_UNDERSCORE = Pattern.compile("(?=.*_)[A-Za-z0-9_-]+");

  private DnsLabels() {}

  /** Returns the regular label, such as {@code user-rpc} for {@code user.rpc}. */
  static String of(String name) {
    String plain = sanitize(name);
    return plain.isEmpty() || plain.length() > MAX_LENGTH ? withChecksum(name) : plain;
  }

  /**
   * Returns the lowercase label with underscores preserved, such as {@code node_exporter}, which is
   * what Consul users expect. If the name has no underscore, or would be an invalid label for
   * another reason, returns the regular label.
   */
  static String withUnderscores(String name) {
    boolean fits = name.length() <= MAX_LENGTH && WITH_UNDERSCORE.matcher(name).matches();
    return fits ? name.toLowerCase(Locale.ROOT) : of(name);
  }

  /** Returns the checksum label, which distinguishes names that have the same regular label. */
  static String withChecksum(String name) {
    CRC32 crc = new CRC32();
    crc.update(name.getBytes(StandardCharsets.UTF_8));
    String checksum = HexFormat.of().toHexDigits((int) crc.getValue());
    String plain = sanitize(name);
    int keptChars = Math.min(plain.length(), MAX_LENGTH - 1 - CHECKSUM_LENGTH);
    return keptChars == 0 ? checksum : plain.substring(0, keptChars) + "-" + checksum;
  }

  /**
   * Returns all labels that may resolve to the service, the regular one first. Outside the default
   * namespace, each is followed by a dot and the namespace.
   */
  static List<String> allOf(ServiceName service) {
    return Stream.of(
            of(service.name()), withChecksum(service.name()), withUnderscores(service.name()))
        .distinct()
        .map(label -> qualify(service.namespace(), label))
        .toList();
  }

  /** Qualifies a label with its namespace, as {@link #allOf} does. */
  static String qualify(Namespace namespace, String label) {
    return namespace.isDefault() ? label : label + "." + namespace.name();
  }

  private static String sanitize(String name) {
    String replaced = OTHER_CHARACTER.matcher(name).replaceAll("-");
    return OUTER_HYPHENS.matcher(replaced).replaceAll("").toLowerCase(Locale.ROOT);
  }
}
