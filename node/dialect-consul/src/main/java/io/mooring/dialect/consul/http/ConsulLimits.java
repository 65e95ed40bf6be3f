package io.mooring.dialect.consul.http;

/**
 * The limits of Consul's API. Each has a row in docs/reference/limits.md, which a test compares
 * with it.
 */
public final class ConsulLimits {

  /** A value of the KV. */
  public static final int VALUE_BYTES = 512 << 10;

  /** The body of a transaction, and the values that it reads. */
  public static final int TXN_BYTES = 1 << 20;

  /** Operations in a transaction. */
  public static final int TXN_OPERATIONS = 128;

  /** A body with a service or a check. */
  public static final int DEFINITION_BYTES = 128 << 10;

  /** The name of a service, and its id together with the name of its node. */
  public static final int NAME_CHARS = 255;

  /** A filter of a read. */
  public static final int FILTER_CHARS = 4_096;

  /** Estimated instructions of the regular expressions in a filter, when they are compiled. */
  public static final int FILTER_INSTRUCTIONS = 20_000;

  /** Operators of one expression, with repeats written out. RE2/J may recurse once for each. */
  public static final int FILTER_OPERATORS = 3_000;

  /** The body that creates a session. */
  public static final int SESSION_BYTES = 4 << 10;

  /** Sessions in one namespace. A further one is refused. */
  public static final int NAMESPACE_SESSIONS = 10_000;

  /** Sessions in all namespaces. A further one is refused. */
  public static final int SESSIONS = 50_000;

  private ConsulLimits() {}
}
