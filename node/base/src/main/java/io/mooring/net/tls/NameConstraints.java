package io.mooring.net.tls;

import static io.mooring.net.tls.Der.require;

import io.mooring.net.tls.NameSyntax.Mailbox;
import io.netty.util.NetUtil;
import java.math.BigInteger;
import java.util.Arrays;
import java.util.List;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/**
 * The names for which a CA may issue certificates. As in Go, the constraints apply only to subject
 * alternative names, and a domain includes its subdomains, even in URIs and email addresses.
 */
final class NameConstraints {

  /** The 12-byte prefix of an IPv4-mapped IPv6 address. */
  private static final byte[] IPV4_MAPPED_PREFIX = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1};

  private final Subtrees permitted;
  private final Subtrees excluded;

  /**
   * A permitted or excluded list. Domains are lower case, and one with a leading dot matches only
   * its subdomains.
   */
  private static final class Subtrees {
    final List<String> domains;
    final List<String> uriDomains;
    final List<String> mailDomains;
    final List<Mailbox> mailboxes;
    final List<Network> networks;
    final boolean hasUnsupportedTypes;

    Subtrees(@Nullable Der list) {
      AlternativeNames bases = new AlternativeNames();
      boolean allSupported = true;
      while (list != null && list.hasNext()) {
        allSupported &= bases.add(list.next(Der.SEQUENCE).next());
      }
      hasUnsupportedTypes = !allSupported;
      for (String domain : bases.uris) {
        require(
            NetUtil.createByteArrayFromIpAddressString(domain) == null,
            "a URI constraint is an IP address");
      }
      domains = bases.domains.stream().map(Subtrees::parseBase).toList();
      uriDomains = bases.uris.stream().map(Subtrees::parseBase).toList();
      mailDomains =
          bases.mailboxes.stream()
              .filter(it -> !it.contains("@"))
              .map(Subtrees::parseBase)
              .toList();
      mailboxes =
          bases.mailboxes.stream()
              .filter(it -> it.contains("@"))
              .map(NameSyntax::parseMailbox)
              .toList();
      networks = bases.addresses.stream().map(Network::new).toList();
    }

    private static String parseBase(String base) {
      return base.length() > 1 && base.startsWith(".")
          ? "." + NameSyntax.domain(base.substring(1))
          : NameSyntax.domain(base);
    }
  }

  private static final class Network {
    final byte[] base;
    final BigInteger mask;

    /** Parses an address followed by its mask. */
    Network(byte[] encoded) {
      require(encoded.length == 8 || encoded.length == 32, "a network has the wrong length");
      base = Arrays.copyOf(encoded, encoded.length / 2);
      mask = new BigInteger(1, Arrays.copyOfRange(encoded, base.length, encoded.length));
      require(
          mask.signum() == 0 || mask.bitCount() + mask.getLowestSetBit() == base.length * Byte.SIZE,
          "a network's mask has gaps");
    }

    boolean contains(byte[] address) {
      return address.length == base.length
          && new BigInteger(1, address).xor(new BigInteger(1, base)).and(mask).signum() == 0;
    }
  }

  /**
   * Parses the extension value.
   *
   * @throws IllegalArgumentException if it is malformed
   */
  NameConstraints(Der extension) {
    Der lists = extension.next(Der.SEQUENCE);
    Der permits = lists.nextOptional(Der.CONSTRUCTED);
    Der excludes = lists.nextOptional(Der.CONSTRUCTED + 1);
    require(!lists.hasNext() && !extension.hasNext(), "trailing data after the constraints");
    require(
        (permits != null && permits.hasNext()) || (excludes != null && excludes.hasNext()),
        "it has no constraint");
    permitted = new Subtrees(permits);
    excluded = new Subtrees(excludes);
  }

  /** Returns whether there are constraints that we don't enforce, such as those on the subject. */
  boolean hasUnsupportedTypes() {
    return permitted.hasUnsupportedTypes || excluded.hasUnsupportedTypes;
  }

  /**
   * Returns a name that violates the constraints, or null if all names are allowed.
   *
   * @throws IllegalArgumentException if a name is malformed, even if its type is not constrained
   */
  @Nullable String findViolation(AlternativeNames names) {
    for (String name : names.domains) {
      if (!allows(permitted.domains, excluded.domains, NameSyntax.domain(name))) {
        return name;
      }
    }
    for (String uri : names.uris) {
      if (!allows(permitted.uriDomains, excluded.uriDomains, NameSyntax.domainOfUri(uri))) {
        return uri;
      }
    }
    for (String address : names.mailboxes) {
      if (!allows(NameSyntax.parseMailbox(address))) {
        return address;
      }
    }
    for (byte[] address : names.addresses) {
      if (!allows(address)) {
        return NetUtil.bytesToIpAddress(address);
      }
    }
    return null;
  }

  private static boolean allows(List<String> permitted, List<String> excluded, String domain) {
    return (permitted.isEmpty() || anyMatch(permitted, NameConstraints::contains, domain))
        && !anyMatch(excluded, NameConstraints::overlaps, domain);
  }

  private boolean allows(Mailbox mailbox) {
    return ((permitted.mailboxes.isEmpty() && permitted.mailDomains.isEmpty())
            || permitted.mailboxes.contains(mailbox)
            || anyMatch(permitted.mailDomains, NameConstraints::contains, mailbox.domain()))
        && !excluded.mailboxes.contains(mailbox)
        && !anyMatch(excluded.mailDomains, NameConstraints::overlaps, mailbox.domain());
  }

  private boolean allows(byte[] address) {
    if (isMapped(address)) {
      // An IPv4-mapped address also matches the plain IPv4 host, so it could bypass the IPv4
      // constraints.
      return permitted.networks.isEmpty() && excluded.networks.isEmpty();
    }
    return (permitted.networks.isEmpty() || anyMatch(permitted.networks, this::permits, address))
        && !anyMatch(excluded.networks, Network::contains, address);
  }

  /**
   * Go looks up networks by base address, so an address below a network's base matches only if that
   * is the lowest network.
   */
  private boolean permits(Network network, byte[] address) {
    return network.contains(address)
        && !isMapped(network.base)
        && (Arrays.compareUnsigned(network.base, address) <= 0
            || permitted.networks.stream()
                .filter(other -> other.base.length == address.length)
                .allMatch(other -> Arrays.compareUnsigned(network.base, other.base) <= 0));
  }

  private static boolean isMapped(byte[] address) {
    return Arrays.mismatch(address, IPV4_MAPPED_PREFIX) == IPV4_MAPPED_PREFIX.length;
  }

  private static boolean contains(String base, String domain) {
    return base.isEmpty()
        || domain.equals(base)
        || domain.endsWith(base.startsWith(".") ? base : "." + base);
  }

  /**
   * Also matches wildcards, because a certificate for {@code *.example.com} would be valid for an
   * excluded {@code a.example.com}.
   */
  private static boolean overlaps(String base, String domain) {
    int dot = base.indexOf('.');
    return contains(base, domain)
        || (domain.startsWith("*")
            && dot >= 0
            && domain.contains(".")
            && domain.substring(domain.indexOf('.')).equals(base.substring(dot)));
  }

  private static <B, N> boolean anyMatch(List<B> bases, BiPredicate<B, N> matches, N name) {
    return bases.stream().anyMatch(base -> matches.test(base, name));
  }
}
