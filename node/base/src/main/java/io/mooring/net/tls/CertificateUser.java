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
 * The user identified by the common name in a client certificate. It is read once per connection
 * and cached on the channel, because every request may need it.
 */
public final class CertificateUser {

  private static final AttributeKey<String> USER = AttributeKey.valueOf("certificate-user");

  private CertificateUser() {}

  /** Reads and caches the user for a new connection. Called on the connection's event loop. */
  static void readAndCache(HttpConnection connection) {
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
   * Returns a connection's user.
   *
   * @return null if client certificate authentication is disabled, or the certificate does not have
   *     exactly one common name
   */
  public static @Nullable String of(HttpConnection connection) {
    Channel channel = NettyChannel.of(connection);
    return channel == null ? null : channel.attr(USER).get();
  }
}
