package io.mooring.net.tls;

/** The values of {@code tls-provider}: which implementation of TLS serves the listeners. */
public enum TlsProvider {
  /** BoringSSL wherever it serves the same clients as the JDK does. */
  AUTO,
  JDK,
  /** Like {@link #AUTO}, but also for listeners that demand certificates. */
  BORINGSSL;

  public static final String FLAG = "tls-provider";
}
