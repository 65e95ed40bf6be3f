package io.mooring.member;

import io.mooring.api.os.FileModes;
import io.mooring.api.os.OperatingSystem;
import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.MvccEngine;
import io.mooring.base.StartupException;
import io.mooring.eventloop.BlockingFutures;
import io.mooring.member.datadir.ConfiguredEngine;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.listeners.InternalListeners;
import io.mooring.member.listeners.StartupProbes;
import io.mooring.verify.Scrubber;
import io.mooring.verify.StoreVerifier;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the store at startup and decides whether to verify it before the member serves. A small
 * store is always verified. A large one is verified after a native crash or on {@link
 * #requestVerification}, and otherwise by the scrubber in the background. All methods block.
 */
final class StartupVerifier {

  private static final Logger LOG = LoggerFactory.getLogger(StartupVerifier.class);

  /** A store whose files total at most this size is verified on every startup. */
  static final long SMALL_STORE_BYTES = 64L << 20;

  private final Path root;
  private final BooleanSupplier closing;
  private final CrashDetector crashDetector;
  private boolean verified;

  /**
   * Creates the verifier for a locked data directory.
   *
   * @param closing whether startup should be aborted
   */
  StartupVerifier(Path root, BooleanSupplier closing) {
    this.root = root;
    this.closing = closing;
    this.crashDetector = new CrashDetector(root);
  }

  /** Makes the next startup verify the directory's entire store. Thread-safe; never throws. */
  static void requestVerification(Path root) {
    try {
      if (!Files.exists(DataFile.VERIFY.in(root))) {
        Files.createFile(DataFile.VERIFY.in(root), FileModes.privateFile());
      }
    } catch (IOException e) {
      LOG.warn("failed to schedule store verification for the next startup: {}", e.toString());
    }
  }

  /**
   * Opens the store, and verifies it if necessary.
   *
   * @param fileBytes the size of the store's files
   * @param listenForProbes opens the metrics URLs while a large store is being verified
   * @throws EngineException of kind {@code CORRUPT} if the store is corrupt. The store is then
   *     closed, and its listener has not been notified
   */
  MvccEngine open(
      ConfiguredEngine engine,
      EngineConfig config,
      long fileBytes,
      Function<StartupProbes, InternalListeners> listenForProbes)
      throws IOException {
    if (fileBytes <= SMALL_STORE_BYTES) {
      return openVerified(engine, config);
    }
    String reason =
        Files.exists(DataFile.VERIFY.in(root))
            ? "the previous run stopped with an internal error"
            : crashDetector.suspectedCrash();
    if (reason == null) {
      crashDetector.recordStartup();
      try {
        return engine.openWithCheck(config, StartupVerifier::checkLargeFiles);
      } catch (EngineException e) {
        if (e.kind() != EngineException.Kind.IO) {
          throw e;
        }
        reason = e.getMessage(); // an unverified page can cause any kind of error
      }
    }
    LOG.warn("verifying the entire store before serving requests: {}", reason);
    InternalListeners probes =
        listenForProbes.apply(new StartupProbes("storage", () -> "verifying the store"));
    try {
      return openVerified(engine, config);
    } finally {
      BlockingFutures.await(probes.close(), "closing the health check listeners");
    }
  }

  /** Opens and verifies the store regardless of its size. Throws like {@link #open}. */
  MvccEngine openVerified(ConfiguredEngine engine, EngineConfig config) throws IOException {
    MvccEngine opened = engine.openVerified(config, this::checkNotClosing);
    verified = true;
    crashDetector.recordVerified();
    try {
      Files.deleteIfExists(DataFile.VERIFY.in(root));
    } catch (IOException e) {
      opened.close();
      throw e;
    }
    return opened;
  }

  /** Leaves all further verification to the scrubber. */
  void startScrubber(Scrubber scrubber) {
    scrubber.start(verified, crashDetector::recordVerified);
  }

  /** Records that the store was closed without a crash. */
  void recordCleanShutdown() {
    crashDetector.recordCleanShutdown();
  }

  /**
   * Some platforms extend a mapped file to the size of the mapping, so only the open engine can
   * tell that the store is small.
   */
  private static void checkLargeFiles(MvccEngine opened) {
    if (OperatingSystem.EXTENDS_MAPPED_FILES && opened.stats().diskBytes() <= SMALL_STORE_BYTES) {
      StoreVerifier.verify(opened);
    } else {
      StoreVerifier.verifyTables(opened);
    }
  }

  private void checkNotClosing() {
    if (closing.getAsBoolean()) {
      throw new StartupException("the member was closed during store verification");
    }
  }
}
