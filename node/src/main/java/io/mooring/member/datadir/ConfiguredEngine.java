package io.mooring.member.datadir;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineProvider;
import io.mooring.api.storage.FileCheck;
import io.mooring.api.storage.MvccEngine;
import io.mooring.snapshot.StandbyListener;
import io.mooring.verify.StoreVerifier;
import java.nio.file.Files;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A member's storage engine, with the settings used to open each of its stores.
 *
 * @param options validated option values by name
 * @param syncs see {@link EngineConfig#syncs}
 * @param readOnly see {@link EngineProvider#openReadOnly}
 */
public record ConfiguredEngine(
    EngineProvider provider, Map<String, String> options, boolean syncs, boolean readOnly) {

  /** Creates a configuration that opens stores for writing. */
  public ConfiguredEngine(EngineProvider provider, Map<String, String> options, boolean syncs) {
    this(provider, options, syncs, false);
  }

  /** Returns a copy that opens stores read-only. */
  public ConfiguredEngine asReadOnly() {
    return new ConfiguredEngine(provider, options, syncs, true);
  }

  /** Returns the FORMAT file for a data directory that uses this engine. */
  public FormatFile formatFile(Identity owner) {
    return FormatFile.of(provider.name(), provider.formatVersion(), owner);
  }

  /**
   * Opens a store. Blocks.
   *
   * @throws EngineException on failure. Other exceptions from the engine are wrapped in one that
   *     names the engine's jar
   */
  public MvccEngine open(EngineConfig config) {
    if (Files.notExists(config.directory())) {
      throw new EngineException(
          EngineException.Kind.CORRUPT,
          "the store is corrupted: " + config.directory() + " is missing",
          null);
    }
    Thread thread = Thread.currentThread();
    ClassLoader previous = thread.getContextClassLoader();
    // Libraries such as JDBC drivers use the context class loader, and the engine's threads inherit
    // it.
    thread.setContextClassLoader(provider.getClass().getClassLoader());
    try {
      EngineConfig complete = config.withOptions(options).withSyncs(syncs);
      return readOnly ? provider.openReadOnly(complete) : provider.open(complete);
    } catch (EngineException e) {
      throw e;
    } catch (RuntimeException | LinkageError e) {
      String message =
          "cannot open storage engine %s from %s: %s"
              .formatted(provider.name(), Engines.origin(provider.getClass()), Engines.describe(e));
      throw new EngineException(EngineException.Kind.IO, message, e);
    } finally {
      thread.setContextClassLoader(previous);
    }
  }

  /**
   * Opens a store and verifies all of it. Blocks.
   *
   * @param afterStep runs every few milliseconds, and may throw to cancel the verification
   * @throws EngineException of kind {@code CORRUPT} if the store is corrupt. The store is then
   *     closed, and its listener has not been notified
   */
  public MvccEngine openVerified(EngineConfig config, Runnable afterStep) {
    FileCheck files = provider.checkFiles(config.directory());
    while (files.step()) {
      afterStep.run();
    }
    return openWithCheck(
        config,
        engine -> {
          try (StoreVerifier verifier = new StoreVerifier(engine)) {
            while (verifier.step()) {
              afterStep.run();
            }
          }
        });
  }

  /**
   * Opens a store and runs a check. If that fails, closes the store without notifying its listener.
   */
  public MvccEngine openWithCheck(EngineConfig config, Consumer<MvccEngine> check) {
    StandbyListener listener = new StandbyListener(config.listener());
    MvccEngine engine =
        open(
            new EngineConfig(
                config.directory(),
                listener,
                config.pins(),
                config.cacheBytes(),
                config.maxBacklogBytes(),
                config.maxBacklogEntries(),
                config.heapBytes(),
                syncs,
                options));
    try {
      check.accept(engine);
    } catch (RuntimeException e) {
      try (engine) {
        throw e;
      }
    }
    listener.becomeLive();
    return engine;
  }
}
