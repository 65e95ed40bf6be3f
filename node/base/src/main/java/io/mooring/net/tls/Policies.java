package io.mooring.net.tls;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.x509.Extension;
import org.jspecify.annotations.Nullable;

/**
 * A certificate's policy extensions, and the policy validation from RFC 5280, section 6.1. A member
 * requires no particular policy, so it tracks only the deepest level of the valid policy tree, to
 * check that the tree is non-empty when a CA requires an explicit policy.
 */
final class Policies {

  private static final ASN1ObjectIdentifier ANY_POLICY = Extension.certificatePolicies.branch("0");
  private static final long UNLIMITED = Long.MAX_VALUE;

  private final Set<ASN1ObjectIdentifier> asserted = new HashSet<>();

  /** Maps each issuer domain policy to its equivalent subject domain policies. */
  private final Map<ASN1ObjectIdentifier, Set<ASN1ObjectIdentifier>> mappings = new HashMap<>();

  // The number of additional certificates that may follow before each restriction applies.
  private long requireExplicit = UNLIMITED;
  private long inhibitMapping = UNLIMITED;
  private long inhibitAny = UNLIMITED;

  void readPolicies(Der extension) {
    for (Der policy : extension.next(Der.SEQUENCE).readAll(Der.SEQUENCE)) {
      Der.require(asserted.add(policy.next(Der.OID).asOid()), "a policy occurs twice");
    }
  }

  void readMappings(Der extension) {
    for (Der pair : extension.next(Der.SEQUENCE).readAll(Der.SEQUENCE)) {
      mappings
          .computeIfAbsent(pair.next(Der.OID).asOid(), from -> new HashSet<>())
          .add(pair.next(Der.OID).asOid());
    }
  }

  void readConstraints(Der extension) {
    Der limits = extension.next(Der.SEQUENCE);
    requireExplicit = readLimit(limits.nextOptional(Der.PRIMITIVE));
    inhibitMapping = readLimit(limits.nextOptional(Der.PRIMITIVE + 1));
  }

  void readInhibitAny(Der extension) {
    inhibitAny = readLimit(extension.next(Der.INTEGER));
  }

  private static long readLimit(@Nullable Der number) {
    return number == null || number.asLong() < 0 ? UNLIMITED : number.asLong();
  }

  /**
   * Returns whether a path satisfies its policy constraints.
   *
   * @param path the certificates from the leaf to the trust anchor, whose own policies are ignored
   */
  static boolean areValid(List<ParsedCertificate> path) {
    if (path.size() == 1) {
      return true;
    }
    long requireExplicit = UNLIMITED;
    long inhibitMapping = UNLIMITED;
    long inhibitAny = UNLIMITED;
    Set<ASN1ObjectIdentifier> expected = Set.of(ANY_POLICY);
    boolean allAssert = true;
    for (int i = path.size() - 2; i > 0; i--) {
      Policies ca = path.get(i).extensions.policies;
      boolean selfIssued = path.get(i).isIssuedBy(path.get(i));
      allAssert &= !ca.asserted.isEmpty();
      if (allAssert && inhibitMapping > 0 && ca.mapsAnyPolicy()) {
        return false;
      }
      expected =
          ca.applyMappings(
              ca.validPolicies(expected, inhibitAny > 0 || selfIssued), inhibitMapping > 0);
      int step = selfIssued ? 0 : 1;
      requireExplicit = Math.min(requireExplicit - step, ca.requireExplicit);
      inhibitMapping = Math.min(inhibitMapping - step, ca.inhibitMapping);
      inhibitAny = Math.min(inhibitAny - step, ca.inhibitAny);
    }
    Policies leaf = path.get(0).extensions.policies;
    boolean required = requireExplicit <= 1 || leaf.requireExplicit == 0;
    return !required || !leaf.validPolicies(expected, inhibitAny > 0).isEmpty();
  }

  /** Returns this certificate's policies that the CAs above it allow. */
  private Set<ASN1ObjectIdentifier> validPolicies(
      Set<ASN1ObjectIdentifier> expected, boolean anyPolicyAllowed) {
    Set<ASN1ObjectIdentifier> valid = new HashSet<>(asserted);
    valid.remove(ANY_POLICY);
    if (!expected.contains(ANY_POLICY)) {
      valid.retainAll(expected);
    }
    if (anyPolicyAllowed && asserted.contains(ANY_POLICY)) {
      valid.addAll(expected);
    }
    return valid;
  }

  /** Applies the policy mappings, and returns the policies expected in the next certificate. */
  private Set<ASN1ObjectIdentifier> applyMappings(Set<ASN1ObjectIdentifier> valid, boolean mayMap) {
    Set<ASN1ObjectIdentifier> expected = new HashSet<>(valid);
    expected.removeAll(mappings.keySet());
    mappings.forEach((from, to) -> {
      if (mayMap && (valid.contains(from) || valid.contains(ANY_POLICY))) {
        expected.addAll(to);
      }
    });
    return expected;
  }

  private boolean mapsAnyPolicy() {
    return mappings.containsKey(ANY_POLICY)
        || mappings.values().stream().anyMatch(to -> to.contains(ANY_POLICY));
  }
}
