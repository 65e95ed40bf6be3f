package io.mooring.member;

import io.mooring.base.MemberUrl;
import io.mooring.base.StartException;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.config.TlsSettings;
import io.mooring.eventloop.FatalHandler;
import io.mooring.net.tls.Tls;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsException;
import java.io.IOException;
import java.net.URI;
import java.time.Instant;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS of a member.
 *
 * @param clients for client URLs and metrics URLs
 * @param peers for peer URLs and for connections to other members
 */
public record MemberTls(Tls clients, Tls peers) {

  private static final Logger LOG = LoggerFactory.getLogger(MemberTls.class);

  /**
   * Reads all certificates and keys.
   *
   * @throws StartException names the setting of a file that cannot be used
   */
  static MemberTls open(NodeConfig config) {
    TlsSettings settings = config.tls();
    try {
      return new MemberTls(
          new Tls(settings.clients(), Instant::now), new Tls(settings.peers(), Instant::now));
    } catch (TlsException e) {
      ConfigException refusal = ConfigException.rule(e.setting(), e.value(), e.rule());
      throw new StartException(String.valueOf(refusal.getMessage()));
    }
  }

  /**
   * Begins to follow changes of the files.
   *
   * @throws StartException if a self-signed certificate cannot be saved
   */
  void start(NodeConfig config, FatalHandler fatal) {
    TlsSettings settings = config.tls();
    warnOfPlain("listen-client-urls", config.urls().listenClient(), settings.clients());
    warnOfPlain("listen-client-http-urls", config.urls().listenHttp(), settings.clients());
    warnOfPlain("listen-peer-urls", config.urls().listenPeer(), settings.peers());
    try {
      clients.start(fatal);
      peers.start(fatal);
    } catch (IOException e) {
      throw new StartException("auto-tls: cannot save the certificate: " + e);
    }
  }

  private static void warnOfPlain(String flag, List<URI> urls, TlsConfig tls) {
    for (URI url : urls) {
      if (tls.hasCertificate() && !MemberUrl.isSecure(url)) {
        LOG.warn("{}: {} has no TLS: the settings for certificates do not apply to it", flag, url);
      }
    }
  }

  void close() {
    clients.close();
    peers.close();
  }
}
