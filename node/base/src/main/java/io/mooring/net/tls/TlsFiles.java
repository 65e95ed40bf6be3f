package io.mooring.net.tls;

import io.mooring.api.os.FileModes;
import io.mooring.eventloop.FatalHandler;
import io.mooring.eventloop.Periodic;
import io.mooring.eventloop.ThreadLoop;
import io.mooring.net.tls.TlsConfig.KeyFiles;
import io.mooring.net.tls.TlsConfig.SelfSigned;
import io.mooring.net.tls.TlsConfig.Trust;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads the keys, certificates and revocation lists for a {@link TlsSupport}, and reloads them when
 * the files change.
 *
 * <pre>
 *   files --every second--> key and trust managers <--each handshake-- listeners, connections
 * </pre>
 *
 * <p>A reload does not affect open connections. New connections use the new certificates, CAs and
 * revocation lists.
 */
final class TlsFiles implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TlsFiles.class);

  private static final long CHECK_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

  /** The file names for a self-signed certificate, as in etcd. */
  private static final String CERTIFICATE_FILE = "cert.pem";

  private static final String KEY_FILE = "key.pem";

  private static final Duration EXPIRY_WARNING = Duration.ofDays(14);
  private static final Duration WARNING_INTERVAL = Duration.ofDays(1);

  final @Nullable ReloadableKeyManager listenerKey;
  final @Nullable ReloadableKeyManager connectionKey;
  final @Nullable ReloadableTrustManager trustManager;

  private final TlsConfig config;
  private final Supplier<Instant> clock;
  private final Runnable onReload;

  /** A self-signed certificate that has not been saved yet. */
  private @Nullable CertifiedKey unsaved;

  private @Nullable ThreadLoop thread;

  // Accessed by the constructor, and afterward by the reload thread.
  private Map<PemFile, String> contents;
  private String lastReloadError = "";
  private int sameErrorCount;
  private Instant nextExpiryWarning = Instant.MIN;

  /** The parsed file contents. */
  private record Parsed(
      @Nullable CertifiedKey listener,
      @Nullable CertifiedKey connection,
      List<X509Certificate> authorities,
      List<X509CRL> revocations) {}

  /** Reads the files. {@code onReload} runs on the reload thread after each change. */
  TlsFiles(TlsConfig config, Supplier<Instant> clock, Runnable onReload) {
    this.config = config;
    this.onReload = onReload;
    this.clock = clock;
    this.contents = read();
    Parsed parsed = parse(contents);
    CertifiedKey listener =
        config.selfSigned() == null ? parsed.listener : loadOrCreateSelfSigned(config.selfSigned());
    CertifiedKey connection = parsed.connection == null ? listener : parsed.connection;
    this.listenerKey = listener == null ? null : new ReloadableKeyManager(listener);
    this.connectionKey = connection == null ? null : new ReloadableKeyManager(connection);
    this.trustManager =
        parsed.authorities.isEmpty()
            ? null
            : new ReloadableTrustManager(
                config.trust(), parsed.authorities, parsed.revocations, clock);
  }

  /**
   * Saves any newly generated self-signed certificate, and starts polling the files for changes.
   * Blocks briefly.
   *
   * @throws IOException if the certificate cannot be saved
   */
  void start(FatalHandler fatal) throws IOException {
    if (config.selfSigned() != null && unsaved != null) {
      save(config.selfSigned().directory(), unsaved);
    }
    if (!contents.isEmpty()) {
      logValidityWarnings();
      thread = new ThreadLoop("certificates", fatal);
      Periodic.of(thread, CHECK_INTERVAL_NS, this::refresh).start();
    }
  }

  /**
   * Returns the self-signed certificate from a previous run, or generates one if that is missing or
   * expired.
   */
  private CertifiedKey loadOrCreateSelfSigned(SelfSigned settings) {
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
    if (thread != null) {
      thread.close();
    }
  }

  /**
   * Reloads the files if they have changed. Nothing is replaced until the files are consistent,
   * because a certificate is often updated just before its key. If they are still inconsistent at
   * the next check, one warning is logged.
   */
  void refresh() {
    try {
      Map<PemFile, String> newContents = read();
      if (!newContents.equals(contents)) {
        set(parse(newContents));
        LOG.info("reloaded TLS files: {}", changedFlags(newContents));
        contents = newContents;
      }
      lastReloadError = "";
    } catch (RuntimeException e) {
      String reason = String.valueOf(e.getMessage());
      sameErrorCount = reason.equals(lastReloadError) ? sameErrorCount + 1 : 1;
      lastReloadError = reason;
      if (sameErrorCount == 2) {
        LOG.warn("failed to reload TLS files; keeping the previous ones: {}", reason);
      }
    }
    logValidityWarnings();
  }

  private void set(Parsed parsed) {
    checkReplacementValid(config.listener(), listenerKey, parsed.listener);
    checkReplacementValid(config.connection(), connectionKey, parsed.connection);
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
    onReload.run();
  }

  /**
   * Rejects a replacement certificate that is not currently valid, unless the one in use is also
   * invalid.
   */
  private void checkReplacementValid(
      @Nullable KeyFiles files, @Nullable ReloadableKeyManager used, @Nullable CertifiedKey next) {
    Instant now = clock.get();
    if (files != null
        && used != null
        && next != null
        && CertifiedKey.validityError(used.current().certificate(), now) == null) {
      next.checkValid(files.certificate(), now);
    }
  }

  private String changedFlags(Map<PemFile, String> newContents) {
    return String.join(
        ", ",
        config.files().stream()
            .filter(file -> !Objects.equals(newContents.get(file), contents.get(file)))
            .map(PemFile::flag)
            .toList());
  }

  /**
   * Warns once per day about certificates that are invalid or about to expire. As in etcd, these
   * don't prevent startup: the clock may not be set yet, and other URLs work without them.
   */
  private void logValidityWarnings() {
    Instant now = clock.get();
    if (now.isAfter(nextExpiryWarning)) {
      List<String> warnings = validityWarnings();
      for (String warning : warnings) {
        LOG.warn("{}; replace the file (no restart is needed)", warning);
      }
      nextExpiryWarning = warnings.isEmpty() ? now : now.plus(WARNING_INTERVAL);
    }
  }

  /** Returns a warning for each file whose certificates are invalid or about to expire. */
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
      // During CA rotation, the file contains both the old and the new CA.
      Arrays.stream(trustManager.getAcceptedIssuers())
          .max(Comparator.comparing(X509Certificate::getNotAfter))
          .ifPresent(last -> addWarning(authorities, last, warnings));
    }
    return warnings;
  }

  private void addWarning(PemFile file, X509Certificate certificate, List<String> warnings) {
    Instant now = clock.get();
    Instant end = certificate.getNotAfter().toInstant();
    String state = CertifiedKey.validityError(certificate, now);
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
        trust.authorities() == null ? List.of() : trust.authorities().parseAuthorities(files),
        trust.crlFile() == null ? List.of() : parseCrls(trust.crlFile(), files, now));
  }

  private static List<X509CRL> parseCrls(PemFile file, Map<PemFile, String> files, Instant now) {
    List<X509CRL> lists = file.parseCrls(files);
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
