package io.mooring.dialect.consul.http;

/** Limits of the Consul API. A test checks each one against its row in docs/reference/limits.md. */
public final class ConsulLimits {

  /** Maximum size of a KV value. */
  public static final int VALUE_BYTES = 512 << 10;

  /** Maximum size of a transaction's body, and of the values that it reads. */
  public static final int TXN_BYTES = 1 << 20;

  /** Maximum number of operations in a transaction. */
  public static final int TXN_OPERATIONS = 128;

  /** Maximum size of a request body that contains a service or check. */
  public static final int DEFINITION_BYTES = 128 << 10;

  /** Maximum length of a service name, and of a service ID and its node name combined. */
  public static final int NAME_CHARS = 255;

  /** Maximum length of a filter expression. */
  public static final int FILTER_CHARS = 4_096;

  /** Maximum estimated number of compiled instructions across a filter's regular expressions. */
  public static final int FILTER_INSTRUCTIONS = 20_000;

  /**
   * Maximum number of operators in one regular expression, with counted repetitions expanded. RE2/J
   * may recurse once per operator.
   */
  public static final int FILTER_OPERATORS = 3_000;

  /** Maximum size of a session creation request body. */
  public static final int SESSION_BYTES = 4 << 10;

  /** Maximum number of sessions per namespace. Additional ones are rejected. */
  public static final int NAMESPACE_SESSIONS = 10_000;

  /** Maximum number of sessions across all namespaces. Additional ones are rejected. */
  public static final int SESSIONS = 50_000;

  private ConsulLimits() {}
}
