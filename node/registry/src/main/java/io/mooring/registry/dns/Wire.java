package io.mooring.registry.dns;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Constants and name encoding for the DNS wire format: RFC 1035, plus AAAA, SRV and EDNS. */
final class Wire {

  static final int HEADER_BYTES = 12;
  static final int MAX_LABEL_BYTES = 63;
  static final int MAX_NAME_BYTES = 255;

  /** The datagram size that every client accepts. */
  static final int MIN_UDP_BYTES = 512;

  static final int MAX_TCP_BYTES = 65_535;

  /**
   * The high bits that mark two bytes as a compression pointer. The remaining bits hold the offset.
   */
  static final int POINTER = 0xC000;

  static final int MAX_POINTER_OFFSET = 0x3FFF;

  static final int RESPONSE = 0x8000;
  static final int OPCODE = 0x7800;
  static final int AUTHORITATIVE = 0x0400;
  static final int TRUNCATED = 0x0200;
  static final int RECURSION_DESIRED = 0x0100;
  static final int CHECKING_DISABLED = 0x0010;

  /** The only EDNS flag that this server handles. */
  static final int DNSSEC_OK = 0x8000;

  static final int A = 1;
  static final int NS = 2;
  static final int SOA = 6;
  static final int AAAA = 28;
  static final int SRV = 33;
  static final int OPT = 41;
  static final int IXFR = 251;
  static final int AXFR = 252;

  /** Used as both a query type and a query class. */
  static final int ANY = 255;

  static final int CLASS_IN = 1;

  private Wire() {}

  /** Encodes a name without compression. The labels must be ASCII and of valid length. */
  static byte[] encodeName(List<String> labels) {
    ByteArrayOutputStream name = new ByteArrayOutputStream();
    for (String label : labels) {
      name.write(label.length());
      name.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
    }
    name.write(0);
    return name.toByteArray();
  }
}
