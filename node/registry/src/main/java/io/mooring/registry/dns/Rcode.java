package io.mooring.registry.dns;

/** The response codes that this server sends. */
enum Rcode {
  NOERROR(0),
  FORMERR(1),
  SERVFAIL(2),
  NXDOMAIN(3),
  NOTIMP(4),
  REFUSED(5),
  BADVERS(16);

  /** The numeric code. The low four bits go in the header, and the rest in the OPT record. */
  final int number;

  Rcode(int number) {
    this.number = number;
  }
}
