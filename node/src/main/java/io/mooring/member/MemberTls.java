package io.mooring.member;

import io.mooring.base.HealthWarnings;
import io.mooring.base.MemberUrl;
import io.mooring.base.StartupException;
import io.mooring.config.ConfigException;
import io.mooring.config.DialectSettings;
import io.mooring.config.NodeConfig;
import io.mooring.config.TlsSettings;
import io.mooring.eventloop.FatalHandler;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsException;
import io.mooring.net.tls.TlsSupport;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's TLS contexts.
 *
 * @param clients for the client and metrics URLs
 * @param peers for the peer URLs and for connections to other members
 */
public record MemberTls(TlsSupport clients, TlsSupport peers) {

  private static final Logger LOG = LoggerFactory.getLogger(MemberTls.class);

  /**
   * Reads all certificates and keys.
   *
   * @throws StartupException if a file is unusable; the message names its setting
   */
  static MemberTls open(NodeConfig config) {
    return new MemberTls(read(config.tls().clients()), read(config.tls().peers()));
  }

  /** Reads either the client or the peer certificates and keys. Throws like {@link #open}. */
  public static TlsSupport read(TlsConfig tlsConfig) {
    try {
      return new TlsSupport(tlsConfig, Instant::now);
    } catch (TlsException e) {
      throw new StartupException(errorMessage(e));
    }
  }

  static String errorMessage(TlsException fault) {
    return String.valueOf(
        ConfigException.invalidFile(fault.setting(), fault.value(), fault.problem()).getMessage());
  }

  /**
   * Starts watching the certificate files for changes.
   *
   * @throws StartupException if a self-signed certificate cannot be saved
   */
  void start(NodeConfig config, HealthWarnings warnings, FatalHandler fatal) {
    TlsSettings settings = config.tls();
    warnIfPlaintext("listen-client-urls", config.urls().listenClient(), settings.clients());
    warnIfPlaintext("listen-client-http-urls", config.urls().listenHttp(), settings.clients());
    warnIfPlaintext("listen-peer-urls", config.urls().listenPeer(), settings.peers());
    warnIfDialectsArePlaintext(config, warnings);
    if (settings.clients().hasCertificate()) {
      LOG.info("TLS provider for client connections: {}", clients.describeProvider());
    }
    if (settings.peers().hasCertificate()) {
      LOG.info("TLS provider for peer connections: {}", peers.describeProvider());
    }
    try {
      clients.start(fatal);
      peers.start(fatal);
    } catch (IOException e) {
      throw new StartupException("auto-tls: cannot save the certificate: " + e);
    }
  }

  private static void warnIfPlaintext(String flag, List<URI> urls, TlsConfig tls) {
    for (URI url : urls) {
      if (tls.hasCertificate() && !MemberUrl.isSecure(url)) {
        LOG.warn(
            "{}: {} does not use TLS, so the certificate settings do not apply to it", flag, url);
      }
    }
  }

  /**
   * Warns of plaintext compatibility API listeners. The migration guides use a plaintext address
   * regardless of how the client URLs are secured.
   */
  private static void warnIfDialectsArePlaintext(NodeConfig config, HealthWarnings warnings) {
    HealthWarnings.HealthWarning warning =
        warnings.declare("plain-listener", "A listener without TLS bypasses client certificates");
    TlsConfig clients = config.tls().clients();
    List<String> plain = new ArrayList<>();
    for (DialectSettings dialect : config.dialects()) {
      if (clients.trust().authorities() == null) {
        warnIfPlaintext(dialect.flag(), List.of(dialect.listen()), clients);
      } else if (!MemberUrl.isSecure(dialect.listen())) {
        plain.add("--" + dialect.flag());
      }
    }
    if (!plain.isEmpty()) {
      warning.raise(
          "Client certificates are required, except on "
              + String.join(" and ", plain)
              + ". Unless authentication is enabled, anyone who can reach that port can read and"
              + " modify the registry. Use an https:// address for the listener.");
    }
  }

  void close() {
    clients.close();
    peers.close();
  }
}
