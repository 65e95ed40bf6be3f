package io.mooring.config;

import io.mooring.api.error.Secrets;
import io.mooring.config.Flag.Treatment;
import io.mooring.config.Setting.Source;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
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
 * The merged settings of all layers. The order of precedence is command line, environment,
 * configuration file, preset, default. Overridden values are reported in {@link #notes}.
 */
public final class Settings {

  /** Environment variable prefixes, in order of precedence. */
  static final List<String> PREFIXES = List.of("MOORING_", "ETCD_");

  /**
   * Variables that share the prefix but are not settings. The launcher and the plug-in loader read
   * them.
   */
  private static final List<String> LAUNCHER_VARIABLES =
      List.of("MOORING_JAVA_OPTS", "MOORING_CLASSPATH", "MOORING_PLUGIN_DIR");

  /**
   * Matches service address variables. For example, Kubernetes sets {@code ETCD_PORT} if there is a
   * service named "etcd".
   */
  private static final String ADDRESS_VARIABLE = "(.*-)?(host|port(-.*)?)";

  private final Map<String, Setting> byName = new LinkedHashMap<>();
  private final List<String> notes = new ArrayList<>();
  private final Set<String> warnings = new LinkedHashSet<>();
  private final Set<UnknownSetting> unknown = new LinkedHashSet<>();
  private final List<UnknownSetting> rejected = new ArrayList<>();
  private final Set<String> fromCertsDirectory = new HashSet<>();

  private Settings() {}

  /**
   * Resolves all layers.
   *
   * @param flags the command-line values, by flag name
   * @param environment the process environment
   * @throws ConfigException if the configuration file cannot be read, or a key or value is invalid
   */
  public static Settings resolve(Map<String, String> flags, Map<String, String> environment) {
    Settings settings = new Settings();
    flags.forEach((name, value) -> settings.put(name, value, Source.FLAG, "flag --" + name));
    Map<String, String> otherVariables = settings.addEnvironment(environment);
    Path file = settings.configFile();
    if (file != null) {
      ConfigFile.read(file, settings)
          .forEach((name, value) -> settings.put(name, value, Source.FILE, file.toString()));
    }
    otherVariables.forEach(settings::checkUnknownVariable);
    settings.addCertsDirectory();
    settings.addPreset();
    settings.reportIneffectiveSettings();
    settings.failIfRejected();
    return settings;
  }

  /** Returns whether any {@code MOORING_} variable in the environment sets a flag. */
  public static boolean hasMooringVariable(Map<String, String> environment) {
    return FlagCatalogue.instance().all().stream()
        .anyMatch(flag -> !environment.getOrDefault(flag.variable(PREFIXES.get(0)), "").isEmpty());
  }

  /** Returns the configuration file, or null if there is none. */
  public @Nullable Path configFile() {
    Setting file = get("config-file");
    return file.path(file.value());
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

  /** Returns whether any layer sets the flag, even to its default value. */
  boolean isSet(String name) {
    return byName.containsKey(name);
  }

  /** Returns whether the flag is set only because {@code certs-dir} implies it. */
  boolean isFromCertsDirectory(String name) {
    return fromCertsDirectory.contains(name);
  }

  /**
   * Returns notes for the server log: overridden values, flags with no effect, and unknown
   * variables.
   */
  public List<String> notes() {
    return List.copyOf(notes);
  }

  void note(String note) {
    notes.add(note);
  }

  /** Warns about an unknown name that may be meant for another program. */
  private void warnUnknown(UnknownSetting setting) {
    unknown.add(setting);
    warn(setting.warning());
  }

  /**
   * Records an unknown name for {@link #failIfRejected}. Failing immediately would miss an {@code
   * allow-unknown-settings} further down in the file.
   */
  void rejectUnknown(UnknownSetting setting) {
    rejected.add(setting);
    warnUnknown(setting);
  }

  /** Throws for the first rejected name, unless {@code allow-unknown-settings} is set. */
  void failIfRejected() {
    if (!rejected.isEmpty() && !get("allow-unknown-settings").isTrue()) {
      throw rejected.getFirst().rejection();
    }
  }

  /** Returns the settings that are ignored because their names are unknown. */
  List<UnknownSetting> unknown() {
    return List.copyOf(unknown);
  }

  /** Warns that the member will start, but will not apply the settings as written. */
  void warn(String warning) {
    warnings.add(warning);
  }

  /** Returns the warnings about the settings read so far. */
  List<String> warnings() {
    return List.copyOf(warnings);
  }

  /** Adds the variables that are settings, and returns the others. */
  private Map<String, String> addEnvironment(Map<String, String> environment) {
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
    return sorted;
  }

  /**
   * A process inherits its variables, and other software uses these prefixes too. A name that
   * resembles a setting therefore gets only a warning, unless it {@linkplain #losesSetting loses a
   * setting}.
   */
  private void checkUnknownVariable(String variable, String value) {
    for (String prefix : PREFIXES) {
      if (variable.regionMatches(true, 0, prefix, 0, prefix.length())) {
        String suggestion = value.isEmpty() ? null : suggestedVariable(prefix, variable);
        if (suggestion != null) {
          UnknownSetting setting =
              UnknownSetting.of("unknown environment variable", variable, suggestion);
          if (losesSetting(prefix, variable, value, suggestion)) {
            rejectUnknown(setting);
          } else {
            warnUnknown(setting);
          }
        } else if (variable.startsWith(prefix)) {
          note("unknown environment variable " + Secrets.safePrefix(variable) + " is ignored");
        }
      }
    }
  }

  /**
   * Returns whether a variable is certainly a misspelled setting, and the right spelling would have
   * changed the setting's value. With etcd's prefix only case and underscores may differ, because
   * its installers use names such as {@code ETCD_CERT_DIR}, which is one letter from a setting.
   */
  private boolean losesSetting(String prefix, String variable, String value, String suggestion) {
    int maxEdits = prefix.equals("ETCD_") ? 0 : 1;
    String name = flagName(prefix, suggestion);
    if (FlagCatalogue.instance().find(name) == null
        || Suggestions.nameDistance(variable, suggestion) > maxEdits) {
      return false;
    }
    Setting actual = get(name);
    return actual.source() != Source.FLAG
        && actual.source() != Source.ENVIRONMENT
        && !actual.value().equals(value);
  }

  private static String flagName(String prefix, String variable) {
    return variable.substring(prefix.length()).toLowerCase(Locale.ROOT).replace('_', '-');
  }

  private static @Nullable String suggestedVariable(String prefix, String variable) {
    String name = flagName(prefix, variable);
    if (name.matches(ADDRESS_VARIABLE) || ConfigFile.isObsolete(name)) {
      return null;
    }
    Map<String, String> variables = new LinkedHashMap<>();
    for (String flag : FlagGuess.suggestableFlags()) {
      variables.put(flag, Flag.variable(prefix, flag));
    }
    for (String other : LAUNCHER_VARIABLES) {
      if (other.startsWith(prefix)) {
        variables.put(other.substring(prefix.length()), other);
      }
    }
    String suggestion = Suggestions.closestFlag(name, variables.keySet());
    return suggestion == null ? null : variables.get(suggestion);
  }

  private void addCertsDirectory() {
    Setting directory = get("certs-dir");
    String origin = "certs-dir of " + directory.origin();
    TlsSettings.impliedBy(directory, get("client-cert-auth"))
        .forEach((name, value) -> {
          if (!isSet(name)) {
            put(name, value, directory.source(), origin);
            fromCertsDirectory.add(name);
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
   * Wrong indentation or quoting, or a missing value, can make one setting part of another's value.
   * That must not happen to a secret, because names and paths appear in the server log and in
   * responses.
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

  /** Reports settings that have no effect, or whose effect is probably unintended. */
  private void reportIneffectiveSettings() {
    for (Setting setting : byName.values()) {
      Flag flag = setting.flag();
      setting.checkSyntax();
      if (flag.name().equals("config")) {
        UnknownSetting mistake =
            UnknownSetting.of("obsolete setting config (" + setting.origin() + ")", "config-file");
        if (setting.source() == Source.FLAG) {
          rejectUnknown(mistake);
        } else {
          warnUnknown(mistake);
        }
      } else if (flag.treatment() == Treatment.IGNORED) {
        notes.add(flag.name() + " is accepted but has no effect: " + flag.help());
      } else {
        String mistake = PastedText.describeMistake(flag, setting.value(), /* rejected= */ false);
        if (mistake != null) {
          setting.warn(mistake);
        }
      }
    }
  }
}
