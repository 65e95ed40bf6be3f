package io.mooring.cli;

import io.mooring.api.storage.EngineProvider;
import io.mooring.base.Resources;
import io.mooring.base.StartupException;
import io.mooring.config.CommandLineParser;
import io.mooring.config.ConfigException;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.StartupCheck;
import io.mooring.member.datadir.DataFile;
import io.mooring.member.datadir.Engines;
import io.mooring.member.datadir.FormatFile;
import io.mooring.member.datadir.MemberFolder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Predicts how a member would start, given its settings and the contents of its data directory. */
final class StartupPreview {

  private static final String UNKNOWN = "unknown";

  final Settings settings;
  final NodeConfig config;
  final List<String> notes = new ArrayList<>();
  final List<String> warnings = new ArrayList<>();

  /**
   * The engine that the member would use, or "unknown" if that depends on an unreadable directory.
   */
  String engine;

  /** Where the choice of engine comes from. */
  String engineOrigin;

  private boolean formatKnown = true;

  /**
   * Reads the settings without modifying any file.
   *
   * @throws ConfigException if startup would reject a setting
   */
  StartupPreview(
      CommandLineParser.Parsed parsed, Map<String, String> environment, Engines engines) {
    settings = Settings.resolve(parsed.flags(), environment);
    config = NodeConfig.read(settings, engines.names());
    notes.addAll(parsed.notes());
    notes.addAll(settings.notes());
    warnings.addAll(config.warnings());
    engine = config.engine();
    engineOrigin = settings.get("storage-engine").origin();
    readDataDirectory(engines);
    if (engines.names().contains(engine)) {
      noteHeapLimit(engines.provider(engine));
    }
    if (!config.disk().engineOptions().entries().isEmpty()) {
      engines.configure(config); // validates the engine options
    }
  }

  /**
   * Checks the files that the settings refer to. Also reads the store if startup would convert it
   * to an on-heap engine.
   */
  void checkFiles(Engines engines) {
    StartupCheck check = new StartupCheck(config, warnings::add, notes::add);
    check.checkFiles();

    if (formatKnown) {
      check.checkData(MemberFolder.format(config.dataDir()), engines);
    }
  }

  /** Adds a note, not a warning, because the member's heap size may differ from this command's. */
  private void noteHeapLimit(EngineProvider provider) {
    long heapBytes = Resources.PROCESS.heapBytes();
    long limitBytes = provider.defaultQuotaBytes(heapBytes);
    if (limitBytes > 0 && limitBytes < config.limits().quotaBytes()) {
      notes.add(
          ("with a %s MiB heap, the %s engine can store only %s MiB, which is less than"
                  + " quota-backend-bytes and limits the whole cluster; raise -Xmx in"
                  + " MOORING_JAVA_OPTS")
              .formatted(heapBytes >> 20, engine, limitBytes >> 20));
    }
  }

  private void readDataDirectory(Engines engines) {
    // A user who is only inspecting the settings may not have access to the directory.
    Path format = DataFile.FORMAT.in(config.dataDir());
    if (!Files.isReadable(format) && !Files.notExists(format)) {
      notes.add(
          "cannot read " + format + ", so the storage engine of the existing data is unknown");
      formatKnown = false;
      setEngine(UNKNOWN);
      return;
    }
    try {
      FormatFile stored = MemberFolder.format(config.dataDir());
      if (stored == null) {
        return;
      }
      setEngine(MemberFolder.engine(config));
      engines.provider(stored.engine()); // startup needs this engine, if only to convert the store
      if (!engine.equals(stored.engine())) {
        notes.add("startup will convert the store from " + stored.engine() + " to " + engine);
      }
    } catch (StartupException e) {
      warnings.add(String.valueOf(e.getMessage()));
      formatKnown = false;
      setEngine(UNKNOWN);
    }
  }

  /** Records the engine that the data directory implies, unless a setting specifies one. */
  private void setEngine(String directoryEngine) {
    if (!config.disk().engineExplicit()) {
      engine = directoryEngine;
      engineOrigin = "data directory";
    }
  }
}
