package io.mooring.net.tls;

import static io.mooring.net.tls.Der.require;

import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.x509.GeneralName;

/**
 * A certificate's subject alternative names, or the bases of its name constraints, grouped into the
 * four supported types.
 */
final class AlternativeNames {

  final List<String> domains = new ArrayList<>();
  final List<String> mailboxes = new ArrayList<>();
  final List<String> uris = new ArrayList<>();
  final List<byte[]> addresses = new ArrayList<>();

  /**
   * Parses the extension value.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  static AlternativeNames parse(Der extension) {
    AlternativeNames names = new AlternativeNames();
    for (Der list = extension.next(Der.SEQUENCE); list.hasNext(); ) {
      names.add(list.next());
    }
    names.uris.forEach(NameSyntax::hostAndPort);
    for (byte[] address : names.addresses) {
      require(address.length == 4 || address.length == 16, "an IP address has the wrong length");
    }
    return names;
  }

  /** Adds a name, or returns false if its type is unsupported. */
  boolean add(Der name) {
    return switch (name.tag() - Der.PRIMITIVE) {
      case GeneralName.dNSName -> domains.add(name.asAscii());
      case GeneralName.rfc822Name -> mailboxes.add(name.asAscii());
      case GeneralName.uniformResourceIdentifier -> uris.add(name.asAscii());
      case GeneralName.iPAddress -> addresses.add(name.content());
      default -> false;
    };
  }

  boolean isEmpty() {
    return domains.isEmpty() && mailboxes.isEmpty() && uris.isEmpty() && addresses.isEmpty();
  }
}
