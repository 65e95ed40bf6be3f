package io.mooring.net.tls;

import io.mooring.api.os.FileModes;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Periodic;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.net.tls.TlsConfig.KeyFiles;
import io.mooring.net.tls.TlsConfig.SelfSigned;
import io.mooring.net.tls.TlsConfig.Trust;
import io.mooring.net.vertx.GivenSslContext;
import io.mooring.net.vertx.PooledHandshakes;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.TCPSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS of one side of a member: of its client URLs, or of its peer URLs and its connections to other
 * members. It turns the settings into options of Vert.x, and reloads files that change.
 *
 * <pre>
 *   files --every second--> key and trust managers <--each handshake-- listeners, connections
 * </pre>
 *
 * <p>Open connections stay as they are when a file changes. New ones use the new certificates,
 * authorities and revocations.
 */
public final class Tls implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Tls.class);

  /** Ends of Java's messages about an alert by which the other side refuses the certificate. */
  private static final Set<String> CERTIFICATE_ALERTS =
      Set.of(
          "alert: bad_certificate",
          "alert: certificate_expired",
          "alert: certificate_revoked",
          "alert: certificate_unknown",
          "alert: unknown_ca");

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The same as in etcd. */
  private static final int HANDSHAKE_SECONDS = 10;

  static final int HANDSHAKE_THREADS = 2;

  /** Go's limit for a message with certificates. The JDK's is 32 KiB, too little for many names. */
  public static final int MAX_CHAIN_BYTES = 256 << 10;

  /** Files of a self-signed certificate, the same as in etcd. */
  private static final String CERTIFICATE_FILE = "cert.pem";

  private static final String KEY_FILE = "key.pem";

  private static final Duration EXPIRY_WARNING = Duration.ofDays(14);
  private static final Duration WARNING_INTERVAL = Duration.ofDays(1);

  private final TlsConfig config;
  private final Supplier<Instant> clock;
  private final @Nullable ReloadableKeyManager listenerKey;
  private final @Nullable ReloadableKeyManager connectionKey;
  private final @Nullable ReloadableTrustManager trustManager;
  private final TrustOptions trustOptions;
  private final @Nullable ListenerContext listeners;
  private final ExecutorService handshakes =
      Executors.newFixedThreadPool(HANDSHAKE_THREADS, new DefaultThreadFactory("handshake", true));

  /** A self-signed certificate that is not in its files yet. */
  private @Nullable CertifiedKey unsaved;

  private @Nullable ThreadLoop thread;

  // Used by the constructor, and then by the thread.
  private Map<PemFile, String> contents;
  private String refusal = "";
  private int refusedChecks;
  private Instant nextExpiryWarning = Instant.MIN;

  /** What the files contain. */
  private record Parsed(
      @Nullable CertifiedKey listener,
      @Nullable CertifiedKey connection,
      List<X509Certificate> authorities,
      List<X509CRL> revocations) {}

  /**
   * Reads the files. Blocks.
   *
   * @param clock the time, by which certificates are valid
   * @throws TlsException names the setting of a file that cannot be used
   */
  public Tls(TlsConfig config, Supplier<Instant> clock) {
    this.config = config;
    this.clock = clock;
    this.contents = read();
    Parsed parsed = parse(contents);
    CertifiedKey listener =
        config.selfSigned() == null ? parsed.listener : selfSigned(config.selfSigned());
    CertifiedKey connection = parsed.connection == null ? listener : parsed.connection;
    this.listenerKey = listener == null ? null : new ReloadableKeyManager(listener);
    this.connectionKey = connection == null ? null : new ReloadableKeyManager(connection);
    this.trustManager =
        parsed.authorities.isEmpty()
            ? null
            : new ReloadableTrustManager(
                config.trust(), parsed.authorities, parsed.revocations, clock);
    this.trustOptions =
        TrustOptions.wrap(trustManager == null ? new SystemTrustManager() : trustManager);
    this.listeners =
        listenerKey == null
            ? null
            : new ListenerContext(config, listenerKey, trustManager, handshakes);
  }

  /**
   * Begins to follow changes of the files, and saves a self-signed certificate that is new. Blocks
   * for a moment.
   *
   * @throws IOException if the certificate cannot be saved
   */
  public void start(FatalHandler fatal) throws IOException {
    if (config.selfSigned() != null && unsaved != null) {
      save(config.selfSigned().directory(), unsaved);
    }
    if (!contents.isEmpty()) {
      warnOfValidity();
      thread = new ThreadLoop("certificates", fatal);
      new Periodic(thread, CHECK_INTERVAL_NS, this::refresh).start();
    }
  }

  /**
   * Returns the certificate of an earlier start, or a new one if there is none or it has expired.
   */
  private CertifiedKey selfSigned(SelfSigned settings) {
    Path directory = settings.directory();
    Instant now = clock.get();
    try {
      return CertifiedKey.read(
          directory.resolve(CERTIFICATE_FILE), directory.resolve(KEY_FILE), now);
    } catch (TlsException unusable) {
      Duration validity = Duration.ofDays(365L * settings.years());
      unsaved = CertificateAuthority.selfSigned("mooring", settings.hosts(), now, validity);
      return unsaved;
    }
  }

  private static void save(Path directory, CertifiedKey key) throws IOException {
    Files.createDirectories(directory, FileModes.privateDirectory());
    Path certificateFile = directory.resolve(CERTIFICATE_FILE);
    Path keyFile = directory.resolve(KEY_FILE);
    Files.deleteIfExists(certificateFile);
    Files.deleteIfExists(keyFile);
    key.write(certificateFile, keyFile);
  }

  @Override
  public void close() {
    handshakes.shutdown();
    if (thread != null) {
      thread.close();
    }
  }

  /**
   * Returns the threads that compute the handshakes of this side. Each takes some milliseconds, so
   * a thousand clients that connect at once would keep an event loop or another member waiting for
   * seconds. {@link HandshakeLimit} bounds the queue.
   */
  Executor handshakes() {
    return handshakes;
  }

  /** Whether listeners and connections with TLS both show a certificate, and verify the other's. */
  public boolean isMutual() {
    return config.listener() != null && trustManager != null;
  }

  /** Turns on TLS in the options of a listener. There must be a certificate. */
  public HttpServerOptions secure(HttpServerOptions options) {
    secure(options, listenerKey);
    return options.setSslEngineOptions(new GivenSslContext(listeners()));
  }

  /** Returns TLS for a connection of a listener that also serves plaintext. */
  public SslHandler newHandler(ByteBufAllocator allocator) {
    SslHandler handler = listeners().newHandler(allocator, handshakes);
    handler.setHandshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
    return handler;
  }

  /** Names the provider of the listeners, for the log. There must be a certificate. */
  public String provider() {
    return listeners().description();
  }

  private ListenerContext listeners() {
    if (listeners == null) {
      throw new IllegalStateException("no certificate for a listener");
    }
    return listeners;
  }

  /** Turns on TLS in the options of connections to other members. */
  public HttpClientOptions secure(HttpClientOptions options) {
    secure(options, connectionKey);
    boolean verify = config.selfSigned() == null;
    return options
        .setSslEngineOptions(new PooledHandshakes(handshakes))
        .setVerifyHost(verify)
        .setTrustAll(!verify);
  }

  private void secure(TCPSSLOptions options, @Nullable ReloadableKeyManager key) {
    options
        .setSsl(true)
        .setUseAlpn(true)
        .setSslHandshakeTimeout(HANDSHAKE_SECONDS)
        .setSslHandshakeTimeoutUnit(TimeUnit.SECONDS)
        .setEnabledSecureTransportProtocols(new LinkedHashSet<>(config.protocols().versions()));
    config.protocols().cipherSuites().forEach(options::addEnabledCipherSuite);
    if (key != null) {
      options.setKeyCertOptions(KeyCertOptions.wrap(key));
    }
    options.setTrustOptions(trustOptions);
  }

  /**
   * Finds out which user the certificate of a new connection stands for, if clients log in by their
   * certificates. Called on the event loop of the connection.
   */
  public void accepted(HttpConnection connection) {
    if (config.trust().userNames()) {
      CertificateUser.find(connection);
    }
  }

  /**
   * Returns why a handshake has failed, for the log of an operator. When the other side refuses the
   * certificate, the text begins as in the log of etcd, where operators search for it.
   */
  public static String reason(Throwable failure) {
    String text = String.valueOf(failure.getMessage());
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof NotSslRecordException) {
        return "the remote side is not using TLS";
      }
      if (cause instanceof CertPathBuilderException) {
        return ChainVerifier.UNKNOWN_CA;
      }
      if (cause instanceof CertificateException && cause.getCause() == null) {
        return String.valueOf(cause.getMessage());
      }
      if (cause instanceof SSLException && cause.getMessage() != null) {
        text = cause.getMessage(); // Vert.x wraps the exception that says more
      }
    }
    text = BoringSsl.translate(text);
    return CERTIFICATE_ALERTS.stream().anyMatch(text::endsWith)
        ? "remote error: tls: bad certificate; the remote side rejected this member's certificate"
        : text;
  }

  /**
   * Returns whether a connection has failed for a fault of TLS, such as a certificate. One that
   * only ends or stalls during its handshake has not: the other side may be restarting.
   */
  public static boolean isFault(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof GeneralSecurityException) {
        return true;
      }
      boolean ended =
          cause instanceof SSLException
              ? cause instanceof SslClosedEngineException
                  || String.valueOf(cause.getMessage()).contains("close_notify")
              : cause instanceof IOException;
      if (ended || cause instanceof SslHandshakeTimeoutException) {
        return false;
      }
    }
    return failure instanceof SSLException;
  }

  /** When the certificate of the listeners expires; null if there is none. Any thread. */
  public @Nullable Instant expiry() {
    return listenerKey == null
        ? null
        : listenerKey.current().certificate().getNotAfter().toInstant();
  }

  /**
   * Reloads files that have changed. Until they fit together, everything stays as it is: a
   * certificate is often replaced a moment before its key. The log has one line if they still do
   * not fit at the next check.
   */
  void refresh() {
    try {
      Map<PemFile, String> now = read();
      if (!now.equals(contents)) {
        set(parse(now));
        LOG.info("reloaded TLS files: {}", changed(now));
        contents = now;
      }
      refusal = "";
    } catch (RuntimeException e) {
      String reason = String.valueOf(e.getMessage());
      refusedChecks = reason.equals(refusal) ? refusedChecks + 1 : 1;
      refusal = reason;
      if (refusedChecks == 2) {
        LOG.warn("failed to reload TLS files; keeping the previous ones: {}", reason);
      }
    }
    warnOfValidity();
  }

  private void set(Parsed parsed) {
    checkNoWorse(config.listener(), listenerKey, parsed.listener);
    checkNoWorse(config.connection(), connectionKey, parsed.connection);
    if (listenerKey != null && parsed.listener != null) {
      listenerKey.set(parsed.listener);
    }
    CertifiedKey connection = parsed.connection == null ? parsed.listener : parsed.connection;
    if (connectionKey != null && connection != null) {
      connectionKey.set(connection);
    }
    if (trustManager != null) {
      trustManager.set(parsed.authorities, parsed.revocations);
    }
    if (listeners != null) {
      String before = provider();
      listeners.reload();
      if (!provider().equals(before)) {
        LOG.info("with the new files, TLS is provided by {}", provider());
      }
    }
  }

  /** A valid certificate stays in use until its successor is valid, too. */
  private void checkNoWorse(
      @Nullable KeyFiles files, @Nullable ReloadableKeyManager used, @Nullable CertifiedKey next) {
    Instant now = clock.get();
    if (files != null
        && used != null
        && next != null
        && CertifiedKey.invalidity(used.current().certificate(), now) == null) {
      next.checkValid(files.certificate(), now);
    }
  }

  private String changed(Map<PemFile, String> now) {
    return String.join(
        ", ",
        config.files().stream()
            .filter(file -> !Objects.equals(now.get(file), contents.get(file)))
            .map(PemFile::flag)
            .toList());
  }

  /**
   * Warns once a day of certificates that are not valid, or expire soon. As in etcd they do not
   * stop a start: the clock may still be wrong, and other URLs work without them.
   */
  private void warnOfValidity() {
    Instant now = clock.get();
    if (now.isAfter(nextExpiryWarning)) {
      List<String> warnings = validityWarnings();
      for (String warning : warnings) {
        LOG.warn("{}; replace the file (no restart is needed)", warning);
      }
      nextExpiryWarning = warnings.isEmpty() ? now : now.plus(WARNING_INTERVAL);
    }
  }

  /** Returns a line for each file whose certificates are not valid, or expire soon. */
  List<String> validityWarnings() {
    List<String> warnings = new ArrayList<>();
    if (config.listener() != null && listenerKey != null) {
      addWarning(config.listener().certificate(), listenerKey.current().certificate(), warnings);
    }
    if (config.connection() != null && connectionKey != null) {
      addWarning(
          config.connection().certificate(), connectionKey.current().certificate(), warnings);
    }
    PemFile authorities = config.trust().authorities();
    if (authorities != null && trustManager != null) {
      // While a CA is replaced, the file has the old and the new one.
      Arrays.stream(trustManager.getAcceptedIssuers())
          .max(Comparator.comparing(X509Certificate::getNotAfter))
          .ifPresent(last -> addWarning(authorities, last, warnings));
    }
    return warnings;
  }

  private void addWarning(PemFile file, X509Certificate certificate, List<String> warnings) {
    Instant now = clock.get();
    Instant end = certificate.getNotAfter().toInstant();
    String state = CertifiedKey.invalidity(certificate, now);
    if (state == null && now.isAfter(end.minus(EXPIRY_WARNING))) {
      state = "expires at " + end;
    }
    if (state != null) {
      warnings.add(file.flag() + ": " + file.path() + " " + state);
    }
  }

  private Map<PemFile, String> read() {
    Map<PemFile, String> read = new HashMap<>();
    config.files().forEach(file -> read.put(file, file.read()));
    return read;
  }

  private Parsed parse(Map<PemFile, String> files) {
    Instant now = clock.get();
    Trust trust = config.trust();
    return new Parsed(
        config.listener() == null ? null : CertifiedKey.parse(config.listener(), files),
        config.connection() == null ? null : CertifiedKey.parse(config.connection(), files),
        trust.authorities() == null ? List.of() : trust.authorities().authorities(files),
        trust.revoked() == null ? List.of() : revocations(trust.revoked(), files, now));
  }

  private static List<X509CRL> revocations(PemFile file, Map<PemFile, String> files, Instant now) {
    List<X509CRL> lists = file.revocations(files);
    for (X509CRL list : lists) {
      if (list.getNextUpdate() != null && now.isAfter(list.getNextUpdate().toInstant())) {
        LOG.warn(
            "{}: {}: has been out of date since {}; its revocations still apply",
            file.flag(),
            file.path(),
            list.getNextUpdate().toInstant());
      }
    }
    return lists;
  }
}
