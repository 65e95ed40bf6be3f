package io.mooring.member;

import io.mooring.admission.DiskSpaceMonitor;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.audit.AuditFile;
import io.mooring.auth.Logins;
import io.mooring.base.Resources;
import io.mooring.base.StartupException;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.member.bootstrap.EtcdDirectory;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.EngineGenerations;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FileOwnership;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
import io.mooring.net.tls.TlsConfig;
import io.mooring.net.tls.TlsException;
import io.mooring.net.tls.TlsSupport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Runs the startup checks on the files that the settings refer to, without modifying any file or
 * opening any port. Blocks.
 *
 * <p>It detects, for example, a private key that does not match its certificate, member files that
 * are owned by root, and data written by etcd or by a newer release. While the member is stopped,
 * it also detects a store that is too large to convert to the {@code memory} engine.
 *
 * @param errors receives each reason why startup would fail
 * @param warnings receives possible problems that cannot be confirmed here
 */
public record StartupCheck(NodeConfig config, Consumer<String> errors, Consumer<String> warnings) {

  /** Checks the certificates, the token keys, and access to the audit log and data directory. */
  public void checkFiles() {
    checkTls(config.tls().clients());
    checkTls(config.tls().peers());
    checkTokenKeys();
    checkAuditLog();
    try {
      FileOwnership.checkUsable(config.dataDir());
    } catch (StartupException e) {
      errors.accept(String.valueOf(e.getMessage()));
    }
  }

  private void checkTls(TlsConfig tlsConfig) {
    try {
      new TlsSupport(tlsConfig, Instant::now).close();
    } catch (TlsException e) {
      reportFileProblem(MemberTls.errorMessage(e), Path.of(e.value()));
    }
  }

  private void checkTokenKeys() {
    try {
      var _ = Logins.readKeys(config.auth());
    } catch (StartupException | ConfigException e) {
      reportFileProblem(String.valueOf(e.getMessage()), null);
    }
  }

  private void checkAuditLog() {
    Path file = config.audit().file();
    if (file == null) {
      return;
    }
    Path requiredPath = Files.exists(file) ? file : file.resolveSibling(".");
    String fault =
        AuditFile.openFailureMessage(
            file, Files.notExists(requiredPath) ? "no such directory" : "permission denied");
    if (Files.notExists(requiredPath) && Files.notExists(DataFile.MEMBER.in(config.dataDir()))) {
      warnings.accept(fault + ", unless the service creates it on first startup");
    } else if (!Files.isWritable(requiredPath)) {
      reportFileProblem(fault, null);
    }
  }

  /**
   * A CI pipeline may check settings whose files are on another machine or belong to another user.
   * A problem is therefore certain only if the file is readable, or the current user can write to
   * the data directory.
   */
  private void reportFileProblem(String fault, @Nullable Path file) {
    if (Files.isWritable(config.dataDir()) || (file != null && Files.isReadable(file))) {
      errors.accept(fault);
    } else {
      warnings.accept("startup would fail for this user on this machine: " + fault);
    }
  }

  /**
   * Checks the contents of the data directory.
   *
   * @param stored the directory's format, or null before the first startup
   */
  public void checkData(@Nullable FormatFile stored, Engines engines) {
    try {
      if (stored == null) {
        EtcdDirectory.rejectEtcdData(config);
      } else {
        stored.checkRole(config.cluster().isReadReplica(), config.dataDir());
        checkStore(stored, engines);
      }
    } catch (StartupException e) {
      errors.accept(String.valueOf(e.getMessage()));
    }
  }

  private void checkStore(FormatFile stored, Engines engines) {
    ConfiguredEngine storedEngine = engines.configureStored(stored.engine(), config).asReadOnly();
    EngineProvider target = engines.provider(MemberFolder.engine(config));
    FormatFile expectedFormat = storedEngine.formatFile(stored.identity());
    stored.checkReadableBy(expectedFormat, config.dataDir());
    if (target.name().equals(stored.engine())
        || target.defaultQuotaBytes(Resources.PROCESS.heapBytes()) <= 0) {
      return;
    }
    try (DataDirectory directory =
        DataDirectory.openReadOnly(config.dataDir(), expectedFormat, config.disk().walDir())) {
      checkConversion(directory.engines(), storedEngine, target);
    } catch (StartupException e) {
      warnings.accept("cannot determine whether the store fits in the heap: " + e.getMessage());
    } catch (IOException | EngineException e) {
      errors.accept(
          "storage-engine: cannot convert the store from %s to %s: %s"
              .formatted(stored.engine(), target.name(), e.getMessage()));
    }
  }

  private static void checkConversion(
      EngineGenerations stores, ConfiguredEngine storedEngine, EngineProvider target)
      throws IOException {
    Path files = stores.live();
    // Verify the store, because the real conversion rejects a corrupt one too.
    try (MvccEngine store =
        storedEngine.openVerified(
            EngineConfig.of(files, failure -> {}, new PinRegistry()), () -> {})) {
      new ConversionCapacity(
              target,
              Resources.PROCESS.heapBytes(),
              () -> DiskSpaceMonitor.Disk.of(files),
              stores.liveBytes())
          .checkBeforeLoad(EngineConversion.sourceOf(store));
    }
  }
}
