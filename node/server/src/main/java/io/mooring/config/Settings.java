package io.mooring.config;

import io.mooring.api.error.Secrets;
import io.mooring.config.Flag.Treatment;
import io.mooring.config.Setting.Source;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The settings of all layers together. A flag on the command line wins over the environment, the
 * environment over the file, the file over a preset, and that over the default. A value that loses
 * is noted.
 */
public final class Settings {

  /** Prefixes of environment variables; the first one wins. */
  static final List<String> PREFIXES = List.of("MOORING_", "ETCD_");

  /**
   * Variables with the same prefix that are no settings: the launcher and the loader of plug-ins
   * read them.
   */
  private static final List<String> LAUNCHER_VARIABLES =
      List.of("MOORING_JAVA_OPTS", "MOORING_CLASSPATH", "MOORING_PLUGIN_DIR");

  /** The address of a server, as Kubernetes sets ETCD_PORT when there is a service "etcd". */
  private static final String ADDRESS_VARIABLE = "(.*-)?(host|port(-.*)?)";

  private final Map<String, Setting> byName = new LinkedHashMap<>();
  private final List<String> notes = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<UnknownSetting> unknown = new LinkedHashSet<>();
  private final @Nullable String systemCaFile;

  private Settings(@Nullable String systemCaFile) {
    this.systemCaFile = systemCaFile;
  }

  /**
   * Resolves all layers.
   *
   * @param flags values from the command line, by flag name
   * @param environment the process environment
   * @throws ConfigException when the file cannot be read, or a key or value is not acceptable
   */
  public static Settings resolve(Map<String, String> flags, Map<String, String> environment) {
    Settings settings = new Settings(environment.get("SSL_CERT_FILE"));
    flags.forEach((name, value) -> settings.put(name, value, Source.FLAG, "flag --" + name));
    settings.addEnvironment(environment);
    Path file = settings.configFile();
    if (file != null) {
      ConfigFile.read(file, settings)
          .forEach((name, value) -> settings.put(name, value, Source.FILE, file.toString()));
    }
    settings.addCertsDirectory();
    settings.addPreset();
    settings.checkTreatment();
    return settings;
  }

  /** Returns whether an environment has a setting in a {@code MOORING_} variable. */
  public static boolean hasOwnVariable(Map<String, String> environment) {
    return FlagCatalogue.instance().all().stream()
        .anyMatch(flag -> !environment.getOrDefault(flag.variable(PREFIXES.get(0)), "").isEmpty());
  }

  /** The configuration file; null without one. */
  public @Nullable Path configFile() {
    Setting file = get("config-file");
    return file.path(file.value());
  }

  /** The file that replaces the CAs of the machine, as it does for Go; null without one. */
  @Nullable String systemCaFile() {
    return systemCaFile;
  }

  /** Returns the effective setting of a flag. */
  public Setting get(String name) {
    Setting setting = byName.get(name);
    if (setting != null) {
      return setting;
    }
    Flag flag = FlagCatalogue.instance().find(name);
    if (flag == null) {
      throw new IllegalArgumentException("no flag " + name);
    }
    return new Setting(flag, flag.defaultValue(), Source.DEFAULT, "default", this::warn);
  }

  /** Returns whether a layer sets the flag, even to its default. */
  boolean isSet(String name) {
    return byName.containsKey(name);
  }

  /** Notes for the log: values that have lost, flags without effect, unknown variables. */
  public List<String> notes() {
    return List.copyOf(notes);
  }

  void note(String note) {
    notes.add(note);
  }

  /** Reports a setting whose name is unknown. */
  void ignore(UnknownSetting setting) {
    unknown.add(setting);
    warn(setting.warning());
  }

  /** The settings that are ignored because their names are unknown. */
  List<UnknownSetting> unknown() {
    return List.copyOf(unknown);
  }

  /** Reports that the member starts, but not quite as the settings say. */
  void warn(String warning) {
    warnings.add(warning);
  }

  /** The warnings about the settings that have been read. */
  List<String> warnings() {
    return List.copyOf(warnings);
  }

  private void addEnvironment(Map<String, String> environment) {
    Map<String, String> sorted = new TreeMap<>(environment);
    for (String prefix : PREFIXES) {
      for (Flag flag : FlagCatalogue.instance().all()) {
        String variable = flag.variable(prefix);
        String value = sorted.remove(variable);
        if (value != null && !value.isEmpty()) {
          put(flag.name(), value, Source.ENVIRONMENT, "environment " + variable);
        }
      }
    }
    LAUNCHER_VARIABLES.forEach(sorted::remove);
    sorted.forEach(this::reportUnknownVariable);
  }

  /** Other programs use these prefixes, too, so only a name like a setting's gets a warning. */
  private void reportUnknownVariable(String variable, String value) {
    for (String prefix : PREFIXES) {
      if (variable.regionMatches(true, 0, prefix, 0, prefix.length())) {
        String meant = value.isEmpty() ? null : meantVariable(prefix, variable);
        if (meant != null) {
          ignore(UnknownSetting.of("unknown environment variable", variable, meant));
        } else if (variable.startsWith(prefix)) {
          note("unknown environment variable " + Secrets.plainPart(variable) + " is ignored");
        }
      }
    }
  }

  private static @Nullable String meantVariable(String prefix, String variable) {
    String name = variable.substring(prefix.length()).toLowerCase(Locale.ROOT).replace('_', '-');
    if (name.matches(ADDRESS_VARIABLE) || ConfigFile.isObsolete(name)) {
      return null;
    }
    Map<String, String> variables = new LinkedHashMap<>();
    for (String flag : FlagGuess.flags()) {
      variables.put(flag, Flag.variable(prefix, flag));
    }
    for (String other : LAUNCHER_VARIABLES) {
      if (other.startsWith(prefix)) {
        variables.put(other.substring(prefix.length()), other);
      }
    }
    String meant = Nearest.flag(name, variables.keySet());
    return meant == null ? null : variables.get(meant);
  }

  private void addCertsDirectory() {
    Setting directory = get("certs-dir");
    String origin = "certs-dir of " + directory.origin();
    TlsSettings.impliedBy(directory, get("client-cert-auth"))
        .forEach(
            (name, value) -> {
              if (!isSet(name)) {
                put(name, value, directory.source(), origin);
              }
            });
  }

  private void addPreset() {
    String origin = "preset " + get("preset").text().toLowerCase(Locale.ROOT);
    Preset.impliedBy(this).forEach((name, value) -> put(name, value, Source.PRESET, origin));
  }

  private void put(String name, String value, Source source, String origin) {
    Flag flag = FlagCatalogue.instance().find(name);
    if (flag == null) {
      throw new IllegalArgumentException("no flag " + name);
    }
    Setting setting = new Setting(flag, value, source, origin, this::warn);
    rejectEmbeddedSecret(setting);
    @Nullable Setting winner = byName.putIfAbsent(name, setting);
    if (winner == null) {
      return;
    }
    if (winner.source() == source && !winner.value().equals(value)) {
      // An image or a unit file may set the MOORING_ variable without the user's knowledge.
      setting.warn("is ignored: " + winner.origin() + " sets a different value");
    } else {
      notes.add(origin + " is overridden by " + winner.origin() + " for " + name);
    }
  }

  /**
   * Wrong indentation or quoting, or a missing value, makes one setting part of another's value. A
   * secret must not get there, because names and paths appear in the log and in responses.
   */
  private static void rejectEmbeddedSecret(Setting setting) {
    if (setting.flag().isSecret()) {
      return;
    }
    String text = setting.value().toLowerCase(Locale.ROOT).replace('_', '-');
    for (Flag secret : FlagCatalogue.instance().all()) {
      if (secret.isSecret()
          && text.contains(secret.name())
          && Pattern.compile("(?<!/)" + secret.name() + "[\"']?[:=\\s]").matcher(text).find()) {
        throw ConfigException.of(
            "%s: the value contains the setting %s; check for a missing value, or wrong quotes or"
                    .formatted(setting.flag().name(), secret.name())
                + " indentation ("
                + setting.origin()
                + ")");
      }
    }
  }

  /** Reports settings that have no effect, or not the one that was probably meant. */
  private void checkTreatment() {
    for (Setting setting : byName.values()) {
      Flag flag = setting.flag();
      setting.checkForm();
      if (flag.name().equals("config")) {
        String meant = "config-file";
        ignore(
            new UnknownSetting(
                setting.origin() + " is ignored, as in etcd" + Nearest.suggest(meant), meant));
      } else if (flag.treatment() == Treatment.NOTED) {
        notes.add(flag.name() + " is accepted but has no effect: " + flag.help());
      } else {
        String mistake = PastedText.inValue(flag, setting.value());
        if (mistake != null) {
          setting.warn(mistake);
        }
      }
    }
  }
}
