package io.mooring.registry.dns;

import io.mooring.registry.dns.ResponseWriter.Section;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The A, AAAA and SRV records for a set of endpoints. Confined to the DNS thread.
 *
 * <p>An endpoint with a host name gets only an SRV record, because resolving its address would
 * require recursion, and a CNAME cannot coexist with other records.
 */
final class EndpointRecords {

  /** The parent label of the hex-encoded address names, as in {@code <address in hex>.addr}. */
  static final String ADDRESS_LABEL = "addr";

  /** Priority, weight and port precede the target in an SRV record. */
  private static final int SRV_TARGET_OFFSET = 6;

  private static final int MAX_SHORT = 0xFFFF;
  private static final int NO_ADDRESS = -1;
  private static final Pattern HOST_LABEL = Pattern.compile("[a-z0-9_-]{1,63}");
  private static final byte[] LOOPBACK = {127, 0, 0, 1};
  private static final byte[] IPV4_MAPPED = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1};

  /**
   * An endpoint at which an instance accepts traffic.
   *
   * @param ip 4 or 16 bytes, or null if there is only a host name
   * @param host the host name
   * @param port 0 if there is none
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Destination(byte @Nullable [] ip, String host, int port, int priority, int weight) {}

  private final RecordSet ipv4;
  private final RecordSet ipv6;
  private final RecordSet srvRecords;

  /**
   * For each SRV record, the index of its target's address, counting the IPv4 records first and
   * then the IPv6 records.
   */
  private final int[] targetAddressIndexes;

  /** Supplies the addresses or the SRV records if there are none here; see {@link #orElse}. */
  private @Nullable EndpointRecords fallback;

  /**
   * Encodes the records. Duplicates are merged, and their weights summed.
   *
   * @param domain the labels of the zone's domain
   */
  EndpointRecords(List<Destination> endpoints, List<String> domain) {
    Map<ByteBuffer, Long> v4 = new LinkedHashMap<>();
    Map<ByteBuffer, Long> v6 = new LinkedHashMap<>();
    Map<Target, Long> weights = new LinkedHashMap<>();
    for (Destination endpoint : endpoints) {
      long weight = endpoint.weight();
      byte[] address = address(endpoint);
      if (address != null && Arrays.equals(address, new byte[address.length])) {
        continue; // the instance registered its wildcard listen address
      }
      ByteBuffer key = address == null ? null : ByteBuffer.wrap(address);
      if (key != null) {
        (key.remaining() == 4 ? v4 : v6).merge(key, weight, Long::sum);
      }
      byte[] name = address == null ? encodeHostName(endpoint.host()) : nameOf(address, domain);
      if (name != null && endpoint.port() > 0) {
        Target target =
            new Target(ByteBuffer.wrap(name), endpoint.port(), endpoint.priority(), key);
        weights.merge(target, weight, Long::sum);
      }
    }
    Map<ByteBuffer, Integer> addressIndexes = new HashMap<>();
    v4.keySet().forEach(address -> addressIndexes.put(address, addressIndexes.size()));
    v6.keySet().forEach(address -> addressIndexes.put(address, addressIndexes.size()));
    this.ipv4 = new RecordSet(Wire.A, v4);
    this.ipv6 = new RecordSet(Wire.AAAA, v6);
    this.srvRecords = new RecordSet(Wire.SRV, encode(weights));
    this.targetAddressIndexes =
        weights.keySet().stream()
            .mapToInt(target -> addressIndexes.getOrDefault(target.address(), NO_ADDRESS))
            .toArray();
  }

  /**
   * Makes these records fall back to others if they have no addresses, or no SRV records. A and
   * AAAA fall back together, because a client that queries both would otherwise use both sets.
   *
   * @param others invoked only if necessary; may return null
   */
  EndpointRecords orElse(Supplier<@Nullable EndpointRecords> others) {
    if (!hasAddresses() || srvRecords.size() == 0) {
      fallback = others.get();
    }
    return this;
  }

  private boolean hasAddresses() {
    return ipv4.size() > 0 || ipv6.size() > 0;
  }

  /** Estimates the heap size. */
  long sizeBytes() {
    return ipv4.sizeBytes()
        + ipv6.sizeBytes()
        + srvRecords.sizeBytes()
        + (long) Integer.BYTES * targetAddressIndexes.length
        + (fallback == null ? 0 : fallback.sizeBytes());
  }

  /** What an SRV record points to. */
  private record Target(ByteBuffer name, int port, int priority, @Nullable ByteBuffer address) {}

  /**
   * Encodes the SRV records. Weights are scaled down proportionally if any exceeds 16 bits. The
   * target is not compressed, because RFC 2782 forbids it.
   */
  private static Map<ByteBuffer, Long> encode(Map<Target, Long> weights) {
    long largest = weights.values().stream().reduce(0L, Math::max);
    double scale = Math.min(1, (double) MAX_SHORT / largest);
    Map<ByteBuffer, Long> records = new LinkedHashMap<>();
    weights.forEach((target, weight) -> {
      ByteBuffer data = ByteBuffer.allocate(SRV_TARGET_OFFSET + target.name().remaining());
      data.putShort((short) target.priority());
      data.putShort((short) (weight == 0 ? 0 : Math.max(1, Math.round(weight * scale))));
      data.putShort((short) target.port()).put(target.name().duplicate());
      records.put(data.flip(), weight);
    });
    return records;
  }

  /** Returns the endpoint's IP address, or null if it has only a host name. Performs no lookup. */
  private static byte @Nullable [] address(Destination endpoint) {
    byte[] address = endpoint.host().equalsIgnoreCase("localhost") ? LOOPBACK : endpoint.ip();
    int mapped = IPV4_MAPPED.length;
    return address != null
            && address.length > mapped
            && Arrays.equals(address, 0, mapped, IPV4_MAPPED, 0, mapped)
        ? Arrays.copyOfRange(address, mapped, address.length)
        : address;
  }

  private static byte[] nameOf(byte[] address, List<String> domain) {
    List<String> labels =
        new ArrayList<>(List.of(HexFormat.of().formatHex(address), ADDRESS_LABEL));
    labels.addAll(domain);
    return Wire.encodeName(labels);
  }

  /** Encodes a host name in wire format, or returns null if it is invalid. */
  private static byte @Nullable [] encodeHostName(String host) {
    String relative = host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
    List<String> labels = List.of(relative.toLowerCase(Locale.ROOT).split("\\.", -1));
    boolean valid =
        relative.length() + 2 <= Wire.MAX_NAME_BYTES
            && labels.stream().allMatch(label -> HOST_LABEL.matcher(label).matches());
    return valid ? Wire.encodeName(labels) : null;
  }

  /**
   * Writes the address records if the query's type is A, AAAA or ANY. An ANY query gets only one
   * type (RFC 8482).
   */
  void writeAddresses(int type, ResponseWriter out, RandomGenerator random) {
    if (fallback != null && !hasAddresses()) {
      fallback.writeAddresses(type, out, random);
    } else if (type == Wire.A || (type == Wire.ANY && ipv4.size() > 0)) {
      ipv4.writeAnswers(out, random);
    } else if (type == Wire.AAAA || type == Wire.ANY) {
      ipv6.writeAnswers(out, random);
    }
  }

  /** Writes the SRV records, followed by as many of their targets' addresses as fit. */
  void writeSrvRecords(ResponseWriter out, RandomGenerator random) {
    if (fallback != null && srvRecords.size() == 0) {
      fallback.writeSrvRecords(out, random);
      return;
    }
    int count = out.completeAnswerCount(srvRecords.size());
    int[] addresses = new int[count];
    int[] nameOffsets = new int[count];
    for (int position = 0; position < count; position++) {
      int record = srvRecords.draw(position, random);
      addresses[position] = targetAddressIndexes[record];
      nameOffsets[position] = out.nextDataOffset() + SRV_TARGET_OFFSET;
      if (!srvRecords.write(record, Section.ANSWER, Wire.HEADER_BYTES, out)) {
        return;
      }
    }
    BitSet written = new BitSet();
    for (int i = 0; i < count && nameOffsets[i] <= Wire.MAX_POINTER_OFFSET; i++) {
      int address = addresses[i];
      if (address != NO_ADDRESS && !written.get(address)) {
        written.set(address);
        if (address < ipv4.size()) {
          ipv4.write(address, Section.ADDITIONAL, nameOffsets[i], out);
        } else {
          ipv6.write(address - ipv4.size(), Section.ADDITIONAL, nameOffsets[i], out);
        }
      }
    }
  }
}
