package io.mooring.net.tls;

import io.mooring.net.vertx.NettyChannel;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import io.vertx.core.http.HttpConnection;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;

/**
 * The user that a client's certificate stands for: its common name. It is read once for each
 * connection, and kept with it, because requests need it far more often.
 */
public final class CertificateUser {

  private static final AttributeKey<String> USER = AttributeKey.valueOf("certificate-user");

  private CertificateUser() {}

  /** Reads the certificate of a new connection. Called on its event loop. */
  static void find(HttpConnection connection) {
    Channel channel = NettyChannel.of(connection);
    if (channel != null) {
      channel.attr(USER).set(read(connection));
    }
  }

  private static @Nullable String read(HttpConnection connection) {
    try {
      List<Certificate> chain = connection.peerCertificates();
      return chain != null && chain.get(0) instanceof X509Certificate certificate
          ? SubjectNames.commonName(certificate)
          : null;
    } catch (SSLPeerUnverifiedException e) {
      return null;
    }
  }

  /**
   * Returns the user of a connection.
   *
   * @return null if clients do not log in by certificates, or the certificate has no common name or
   *     several
   */
  public static @Nullable String of(HttpConnection connection) {
    Channel channel = NettyChannel.of(connection);
    return channel == null ? null : channel.attr(USER).get();
  }
}
