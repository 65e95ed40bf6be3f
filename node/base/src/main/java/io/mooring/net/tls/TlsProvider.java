package io.mooring.net.tls;

/** The values of {@code tls-provider}, which selects the listeners' TLS implementation. */
public enum TlsProvider {
  /** BoringSSL wherever it supports the same clients as the JDK. */
  AUTO,
  JDK,
  /** Like {@link #AUTO}, but also uses BoringSSL for listeners that require client certificates. */
  BORINGSSL;

  public static final String FLAG = "tls-provider";
}
