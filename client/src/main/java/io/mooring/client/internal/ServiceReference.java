package io.mooring.client.internal;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.client.MooringException;
import io.mooring.client.MooringException.Reason;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The service that a caller means by a name. A <i>qualified name</i> has the form {@code
 * SERVICE.service.NAMESPACE.ns.mooring}, as in DNS. Any other name, even one with dots, refers to
 * the caller's own namespace.
 *
 * <p>A service role can read only its callees' keys, so a caller cannot tell a misspelled namespace
 * from a service that has not started. Both are reported as {@link #notFound}. This holds for every
 * user, so that an application behaves the same with and without authentication.
 *
 * <p>Adapters use this class too, so its signatures must not mention {@code io.mooring.api}; see
 * {@link AdapterFormat}.
 *
 * @param crossesNamespaces whether {@code namespace} differs from the caller's
 */
public record ServiceReference(String service, String namespace, boolean crossesNamespaces) {

  private static final String SUFFIX = ".ns.mooring";

  /** As in DNS, a final dot is optional. */
  private static final Pattern RESERVED =
      Pattern.compile(
          ".*" + Pattern.quote(SUFFIX) + "\\.?", Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  private static final Pattern QUALIFIED =
      Pattern.compile(
          "(.+)\\.service\\.([^.]+)" + Pattern.quote(SUFFIX) + "\\.?",
          Pattern.CASE_INSENSITIVE | Pattern.DOTALL);

  /** Returns whether the name has the suffix that is reserved for qualified names. */
  public static boolean isQualified(String name) {
    return RESERVED.matcher(name).matches();
  }

  /**
   * Parses a name. As in a host name, case is ignored, except in the service's own name.
   *
   * @throws IllegalArgumentException if the name has the reserved suffix, but is malformed
   */
  public static ServiceReference parse(String name, String callerNamespace) {
    if (!isQualified(name)) {
      return new ServiceReference(name, callerNamespace, false);
    }
    Matcher parts = QUALIFIED.matcher(name);
    String namespace = parts.matches() ? parts.group(2).toLowerCase(Locale.ROOT) : "";
    if (!NamespaceKeys.isValidName(namespace)) {
      throw new IllegalArgumentException(
          "invalid service name %s: expected SERVICE.service.NAMESPACE%s, where NAMESPACE has"
                  .formatted(name, SUFFIX)
              + " only letters, digits and inner hyphens");
    }
    return new ServiceReference(parts.group(1), namespace, !namespace.equals(callerNamespace));
  }

  /** Returns the error that replaces an empty list from another namespace. */
  public MooringException notFound() {
    return new MooringException(
        Reason.NOT_FOUND,
        "cannot find " + this + ": the namespace does not exist, or no instance is up");
  }

  /** Adds the namespace and the remedy to a denial. Returns any other error unchanged. */
  public MooringException explain(MooringException error) {
    if (!crossesNamespaces || error.reason() != Reason.PERMISSION_DENIED) {
      return error;
    }
    return new MooringException(
        error.reason(),
        "cannot look up %s: %s. Check both names, or add %s/%s to `mooring auth service --calls`"
            .formatted(this, error.getMessage(), namespace, service),
        error);
  }

  @Override
  public String toString() {
    return "service " + service + (crossesNamespaces ? " in namespace " + namespace : "");
  }
}
