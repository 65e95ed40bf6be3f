package io.mooring.registry.dns;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** Numbers and names of the wire format: RFC 1035, with AAAA, SRV and EDNS. */
final class Wire {

  static final int HEADER_BYTES = 12;
  static final int MAX_LABEL_BYTES = 63;
  static final int MAX_NAME_BYTES = 255;

  /** The size of a datagram that every client accepts. */
  static final int MIN_UDP_BYTES = 512;

  static final int MAX_TCP_BYTES = 65_535;

  /** The upper bits that make two bytes a pointer to a name, and the furthest offset of one. */
  static final int POINTER = 0xC000;

  static final int MAX_POINTER_OFFSET = 0x3FFF;

  static final int RESPONSE = 0x8000;
  static final int OPCODE = 0x7800;
  static final int AUTHORITATIVE = 0x0400;
  static final int TRUNCATED = 0x0200;
  static final int RECURSION_DESIRED = 0x0100;
  static final int CHECKING_DISABLED = 0x0010;

  /** The one flag of EDNS. */
  static final int DNSSEC_OK = 0x8000;

  static final int A = 1;
  static final int NS = 2;
  static final int SOA = 6;
  static final int AAAA = 28;
  static final int SRV = 33;
  static final int OPT = 41;
  static final int IXFR = 251;
  static final int AXFR = 252;

  /** As a type, and as a class. */
  static final int ANY = 255;

  static final int CLASS_IN = 1;

  private Wire() {}

  /** Encodes a name without compression. The labels are ASCII, and of a legal length. */
  static byte[] name(List<String> labels) {
    ByteArrayOutputStream name = new ByteArrayOutputStream();
    for (String label : labels) {
      name.write(label.length());
      name.writeBytes(label.getBytes(StandardCharsets.US_ASCII));
    }
    name.write(0);
    return name.toByteArray();
  }
}
