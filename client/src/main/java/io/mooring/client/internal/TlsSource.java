package io.mooring.client.internal;

import io.mooring.api.os.ByteOrderMark;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * The source of a client's certificates: PEM files or the application's SSL context.
 *
 * @param caFile the CA file, or null for the JVM's default CAs
 * @param certFile the client certificate, or null for none, in which case {@code keyFile} is also
 *     null
 */
public record TlsSource(
    @Nullable SSLContext context,
    @Nullable Path caFile,
    @Nullable Path certFile,
    @Nullable Path keyFile,
    boolean verifyHost) {

  public static final TlsSource SYSTEM = new TlsSource(null, null, null, null, true);

  private static final int MAX_FILE_BYTES = 4 << 20;

  public TlsSource {
    Stream.of(caFile, certFile, keyFile).forEach(file -> requireFileName(String.valueOf(file)));
  }

  /**
   * Rejects PEM contents passed in place of a path, before another error message can quote a
   * private key.
   */
  public static void requireFileName(String name) {
    if (name.contains("-----BEGIN ")) {
      throw new IllegalArgumentException("expected the path of a PEM file, but got its contents");
    }
  }

  /** An SSL context and the file contents from which it was built. */
  record Loaded(SSLContext context, List<Buffer> files) {}

  /**
   * Reads the files. Blocks.
   *
   * @param previous returned as is if no file has changed
   * @throws IllegalArgumentException if a file is unusable; the message names the file
   */
  Loaded load(Vertx vertx, @Nullable Loaded previous) {
    List<Buffer> files = new ArrayList<>();
    for (Path file : new Path[] {caFile, certFile, keyFile}) {
      files.add(file == null ? Buffer.buffer() : read(file));
    }
    if (previous != null && previous.files.equals(files)) {
      return previous;
    }
    if (context != null) {
      return new Loaded(context, files);
    }
    PemTrustOptions cas = new PemTrustOptions().addCertValue(files.get(0));
    PemKeyCertOptions key =
        new PemKeyCertOptions().setCertValue(files.get(1)).setKeyValue(files.get(2));
    TrustManager[] trust =
        caFile == null
            ? null
            : parse(
                "the CA file " + caFile,
                () -> cas.getTrustManagerFactory(vertx).getTrustManagers());
    KeyManager[] keys =
        certFile == null
            ? null
            : parse(
                "the certificate " + certFile + " with the key " + keyFile,
                () -> key.getKeyManagerFactory(vertx).getKeyManagers());
    return new Loaded(newContext(keys, trust), files);
  }

  /** Creates an SSL context. A null argument selects the JVM's default. */
  public static SSLContext newContext(
      KeyManager @Nullable [] keys, TrustManager @Nullable [] trust) {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keys, trust, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalArgumentException("cannot set up TLS: " + e.getMessage(), e);
    }
  }

  private static <T> T parse(String what, Callable<T> parser) {
    try {
      return parser.call();
    } catch (Exception e) {
      // Not chained: the parser's message may quote the private key.
      throw new IllegalArgumentException(
          "cannot use "
              + what
              + ": expected valid, unencrypted PEM data ("
              + e.getClass().getSimpleName()
              + ")");
    }
  }

  private static Buffer read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return Buffer.buffer(ByteOrderMark.remove(in.readNBytes(MAX_FILE_BYTES)));
    } catch (NoSuchFileException e) {
      throw new IllegalArgumentException("cannot read " + file + ": no such file", e);
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot read " + file + ": " + e, e);
    }
  }
}
