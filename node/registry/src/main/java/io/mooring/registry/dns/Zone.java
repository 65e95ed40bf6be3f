package io.mooring.registry.dns;

import io.mooring.api.registry.Regions;
import io.mooring.catalogue.CatalogueView;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.Service;
import io.mooring.catalogue.ServiceName;
import io.mooring.config.DnsSettings;
import io.mooring.registry.dns.ResponseWriter.Section;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Resolves the names in the server's domain. Confined to the DNS thread.
 *
 * <pre>
 *   (the domain)                       SOA, NS
 *   ns                                 A or AAAA of this server
 *   NAME.service                       A, AAAA, SRV
 *   _NAME._tcp.service                 SRV
 *   _SCHEME._tcp.NAME.service          SRV of the endpoints with that scheme
 *   TAG.NAME.service                   A, AAAA, SRV of the instances with that tag
 *   _NAME._TAG.service                 SRV of the same
 *   ....service.DATACENTER             the same as without the datacenter
 *   ....service.NAMESPACE.ns           the same, in a namespace
 *   ....all-regions                    any of those, without preferring this region
 *   ADDRESS-IN-HEX.addr                A or AAAA: the targets of SRV records
 * </pre>
 *
 * <p>The intermediate names exist as empty non-terminals. A resolver that uses QNAME minimization
 * queries them first, and would take NXDOMAIN to mean that nothing exists under them (RFC 8020).
 */
final class Zone {

  private static final String SERVICE_LABEL = "service";
  private static final String TCP_LABEL = "_tcp";
  private static final String NS_LABEL = "ns";

  /** These SOA timers matter only to secondary servers, and there are none. */
  private static final int REFRESH_SECONDS = 3_600;

  private static final int RETRY_SECONDS = 600;
  private static final int EXPIRE_SECONDS = 86_400;

  /** Where to look for a service's instances. */
  private record Scope(Namespace namespace, boolean allRegions) {}

  private final List<String> domain;
  private final String datacenter;
  private final int ttlSeconds;
  private final ServiceIndex index;
  private final EndpointRecords server;
  private final RandomGenerator random;

  /**
   * Creates the zone.
   *
   * @param serverAddress this server's address, which may be a wildcard
   */
  Zone(
      DnsSettings settings, InetAddress serverAddress, ServiceIndex index, RandomGenerator random) {
    this.domain = settings.domain();
    this.datacenter = settings.datacenter();
    this.ttlSeconds = settings.ttlSeconds();
    this.index = index;
    this.server =
        new EndpointRecords(
            List.of(new EndpointRecords.Destination(serverAddress.getAddress(), "", 0, 0, 1)),
            domain);
    this.random = random;
  }

  /** Returns the service's DNS name, without the trailing dot. */
  Optional<String> nameOf(ServiceName service) {
    Namespace namespace = service.namespace();
    String namespaceLabels = namespace.isDefault() ? "" : "." + namespace.name() + "." + NS_LABEL;
    return index
        .labelOf(service)
        .map(label ->
            label + "." + SERVICE_LABEL + namespaceLabels + "." + String.join(".", domain));
  }

  boolean contains(Query query) {
    int size = query.labels.size();
    return size >= domain.size() && query.labels.subList(size - domain.size(), size).equals(domain);
  }

  /** Writes the records for a query whose name this zone {@link #contains}. */
  Rcode answer(Query query, ResponseWriter out) {
    List<String> name = query.labels.subList(0, query.labels.size() - domain.size());
    Rcode rcode =
        name.isEmpty()
            ? resolveApex(query.type, out)
            : resolveSubdomain(name, /* allRegions= */ false, query.type, out);
    if (rcode != Rcode.SERVFAIL && !out.hasAnswers() && !out.isTruncated()) {
      // The SOA record tells resolvers how long to cache the negative response (RFC 2308).
      int apex = query.offsetOfLabel(name.size());
      out.add(Section.AUTHORITY, apex, Wire.SOA, encodeSoa(apex));
    }
    return rcode;
  }

  private Rcode resolveApex(int type, ResponseWriter out) {
    int apex = Wire.HEADER_BYTES;
    if (type == Wire.SOA || type == Wire.ANY) {
      out.add(Section.ANSWER, apex, Wire.SOA, encodeSoa(apex));
    } else if (type == Wire.NS) {
      out.add(Section.ANSWER, apex, Wire.NS, encodeChildName(NS_LABEL, apex));
    }
    return Rcode.NOERROR;
  }

  private byte[] encodeSoa(int apex) {
    byte[] primary = encodeChildName(NS_LABEL, apex);
    byte[] mailbox = encodeChildName("hostmaster", apex);
    return ByteBuffer.allocate(primary.length + mailbox.length + 5 * Integer.BYTES)
        .put(primary)
        .put(mailbox)
        .putInt((int) index.view().revision())
        .putInt(REFRESH_SECONDS)
        .putInt(RETRY_SECONDS)
        .putInt(EXPIRE_SECONDS)
        .putInt(ttlSeconds)
        .array();
  }

  /** Encodes a name that consists of one label followed by a pointer to its parent. */
  private static byte[] encodeChildName(String label, int parentOffset) {
    byte[] encodedLabel = Wire.encodeName(List.of(label));
    return ByteBuffer.allocate(encodedLabel.length + 1)
        .put(encodedLabel, 0, encodedLabel.length - 1)
        .putShort((short) (Wire.POINTER | parentOffset))
        .array();
  }

  private Rcode resolveSubdomain(
      List<String> name, boolean allRegions, int type, ResponseWriter out) {
    List<String> rest = name.subList(0, name.size() - 1);
    String top = name.get(rest.size());
    if (top.equals(Regions.ALL_DATACENTER) && !allRegions) {
      return rest.isEmpty()
          ? Rcode.NOERROR
          : resolveSubdomain(rest, /* allRegions= */ true, type, out);
    }
    if (top.equals(datacenter) && rest.isEmpty()) {
      return Rcode.NOERROR;
    }
    if (top.equals(datacenter) && rest.getLast().equals(SERVICE_LABEL)) {
      return resolveSubdomain(rest, allRegions, type, out);
    }
    if (top.equals(SERVICE_LABEL)) {
      Scope scope = new Scope(Namespace.DEFAULT, allRegions);
      return rest.isEmpty() ? Rcode.NOERROR : resolveService(scope, rest, type, out);
    }
    if (top.equals(EndpointRecords.ADDRESS_LABEL) && rest.size() <= 1) {
      return rest.isEmpty() ? Rcode.NOERROR : resolveAddress(rest.get(0), type, out);
    }
    if (top.equals(NS_LABEL) && rest.isEmpty()) {
      server.writeAddresses(type, out, random);
      return Rcode.NOERROR;
    }
    return top.equals(NS_LABEL) ? resolveInNamespace(rest, allRegions, type, out) : Rcode.NXDOMAIN;
  }

  /** Resolves the labels that precede {@code ns}, of which there is at least one. */
  private Rcode resolveInNamespace(
      List<String> name, boolean allRegions, int type, ResponseWriter out) {
    int size = name.size();
    if (!Namespace.isValidName(name.get(size - 1))
        || (size > 1 && !name.get(size - 2).equals(SERVICE_LABEL))) {
      return Rcode.NXDOMAIN;
    }
    Scope scope = new Scope(Namespace.of(name.get(size - 1)), allRegions);
    return size <= 2 ? Rcode.NOERROR : resolveService(scope, name.subList(0, size - 2), type, out);
  }

  private static Rcode resolveAddress(String hex, int type, ResponseWriter out) {
    if ((hex.length() != 8 && hex.length() != 32) || !hex.chars().allMatch(HexFormat::isHexDigit)) {
      return Rcode.NXDOMAIN;
    }
    int addressType = hex.length() == 8 ? Wire.A : Wire.AAAA;
    if (type == addressType || type == Wire.ANY) {
      out.add(Section.ANSWER, Wire.HEADER_BYTES, addressType, HexFormat.of().parseHex(hex));
    }
    return Rcode.NOERROR;
  }

  /** Resolves the labels that precede {@code service}, of which there is at least one. */
  private Rcode resolveService(Scope scope, List<String> name, int type, ResponseWriter out) {
    Rcode rcode = resolveExactName(scope, name, type, out);
    return rcode == Rcode.NXDOMAIN && isParentOfTagName(scope, name) ? Rcode.NOERROR : rcode;
  }

  /** Returns whether the name is an empty non-terminal above a tag name. */
  private boolean isParentOfTagName(Scope scope, List<String> name) {
    int size = name.size();
    if (size == 1) {
      // Any _TAG may have a _NAME under it. Ruling that out would take a scan of all services.
      return name.get(0).startsWith("_");
    }
    Service service = index.find(index.view(), scope.namespace, name.get(size - 1));
    String suffix = "." + String.join(".", name.subList(0, size - 1));
    return service != null
        && index.recordsOf(service, scope.allRegions).mayHaveTagEndingIn(service, suffix);
  }

  private Rcode resolveExactName(Scope scope, List<String> name, int type, ResponseWriter out) {
    int size = name.size();
    String first = name.get(0);
    String last = name.get(size - 1);
    if (size == 1 && last.equals(TCP_LABEL)) {
      return Rcode.NOERROR;
    }
    boolean plain = size == 1;
    boolean underscored = size == 2 && last.equals(TCP_LABEL) && first.startsWith("_");
    boolean isSchemeParent = size == 2 && !underscored && first.equals(TCP_LABEL);
    boolean hasScheme = size == 3 && name.get(1).equals(TCP_LABEL) && first.startsWith("_");
    if (!plain && !underscored && !isSchemeParent && !hasScheme) {
      return resolveTagged(scope, name, type, out);
    }
    CatalogueView view = index.view();
    Service service = index.find(view, scope.namespace, underscored ? first.substring(1) : last);
    EndpointRecords records =
        service == null
            ? null
            : index.records(service, scope.allRegions, hasScheme ? first.substring(1) : null);
    if (records == null) {
      return notFoundCode(view, scope.namespace);
    }
    if (plain) {
      records.writeAddresses(type, out, random);
    }
    if (!isSchemeParent && (type == Wire.SRV || (type == Wire.ANY && !out.hasAnswers()))) {
      records.writeSrvRecords(out, random);
    }
    return Rcode.NOERROR;
  }

  /** Resolves a name that includes a tag, which may itself contain dots. */
  private Rcode resolveTagged(Scope scope, List<String> name, int type, ResponseWriter out) {
    String first = name.get(0);
    String last = name.getLast();
    boolean underscored = name.size() == 2 && first.startsWith("_") && last.startsWith("_");
    String tag =
        underscored ? last.substring(1) : String.join(".", name.subList(0, name.size() - 1));
    CatalogueView view = index.view();
    Service service = index.find(view, scope.namespace, underscored ? first.substring(1) : last);
    EndpointRecords records =
        service == null ? null : index.recordsOf(service, scope.allRegions).withTag(service, tag);
    if (records == null) {
      return notFoundCode(view, scope.namespace);
    }
    if (!underscored) {
      records.writeAddresses(type, out, random);
    }
    if (type == Wire.SRV || (type == Wire.ANY && !out.hasAnswers())) {
      records.writeSrvRecords(out, random);
    }
    return Rcode.NOERROR;
  }

  /**
   * Returns NXDOMAIN, or SERVFAIL if the catalog is loading or incomplete. SERVFAIL makes a
   * resolver try the next member, which may know the service.
   */
  private static Rcode notFoundCode(CatalogueView view, Namespace namespace) {
    return view.loaded() && !view.isIncomplete(namespace) ? Rcode.NXDOMAIN : Rcode.SERVFAIL;
  }
}
