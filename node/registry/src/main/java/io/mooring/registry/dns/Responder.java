package io.mooring.registry.dns;

import io.mooring.config.DnsSettings;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Builds the response to a query. Rejects unsupported queries and delegates the rest to the {@link
 * Zone}. Each response is valid only until the next call. Confined to the DNS thread.
 */
final class Responder {

  private static final Logger LOG = LoggerFactory.getLogger(Responder.class);

  /**
   * Types from this one up to ANY denote operations, such as key exchanges and zone transfers,
   * rather than records.
   */
  private static final int FIRST_META_TYPE = 128;

  private final Zone zone;
  private final ResponseWriter out;
  private final int maxUdpBytes;
  private final DnsMeter meter;
  private boolean failureLogged;

  Responder(DnsSettings settings, Zone zone, DnsMeter meter) {
    this.zone = zone;
    this.maxUdpBytes = settings.maxUdpBytes();
    this.out = new ResponseWriter(settings.ttlSeconds(), maxUdpBytes, settings.maxRecords());
    this.meter = meter;
  }

  ByteBuffer respondOverUdp(Query query) {
    return respond(query, Math.min(query.maxUdpBytes, maxUdpBytes));
  }

  ByteBuffer respondOverTcp(Query query) {
    return respond(query, Wire.MAX_TCP_BYTES);
  }

  /** Returns an empty response with the TC flag, which makes the client retry over TCP. */
  ByteBuffer redirectToTcp(Query query) {
    out.begin(query, Wire.MIN_UDP_BYTES);
    out.truncate();
    return out.end(query, Rcode.NOERROR);
  }

  private ByteBuffer respond(Query query, int maxBytes) {
    out.begin(query, maxBytes);
    Rcode rcode;
    try {
      rcode = answer(query);
    } catch (RuntimeException failure) {
      if (!failureLogged) {
        failureLogged = true; // log only once, or a client could flood the server log
        LOG.error(
            "failed to answer a DNS query; later failures will be counted but not logged", failure);
      }
      out.begin(query, maxBytes);
      rcode = Rcode.SERVFAIL;
    }
    meter.recordResponse(rcode);
    if (out.isTruncated()) {
      meter.truncated.increment();
    }
    return out.end(query, rcode);
  }

  private Rcode answer(Query query) {
    if (query.ednsVersion > 0) {
      return Rcode.BADVERS;
    }
    if ((query.flags & Wire.OPCODE) != 0) {
      return Rcode.NOTIMP;
    }
    if (!query.wellFormed || query.type == Wire.OPT) {
      return Rcode.FORMERR;
    }
    boolean isInternetClass = query.recordClass == Wire.CLASS_IN || query.recordClass == Wire.ANY;
    if (!isInternetClass
        || !zone.contains(query)
        || query.type == Wire.AXFR
        || query.type == Wire.IXFR) {
      return Rcode.REFUSED;
    }
    if (query.type >= FIRST_META_TYPE && query.type < Wire.ANY) {
      return Rcode.NOTIMP;
    }
    return zone.answer(query, out);
  }
}
