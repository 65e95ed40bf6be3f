package io.mooring.config;

import io.mooring.api.error.Secrets;
import io.mooring.api.storage.EngineOption;
import io.mooring.api.storage.EngineProvider;
import io.mooring.base.ParseFailure;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The entries of the {@code engine-option} setting. Each is either {@code name=value}, for
 * whichever engine the member uses, or {@code engine.name=value}, for one engine. The second form
 * lets members with different engines share one configuration.
 *
 * <p>Reading checks only the syntax. Names and values are validated later by {@link #valuesFor},
 * because the data directory may determine the engine.
 *
 * @param entries the entries in the order given; if an option is repeated, the last one wins
 * @param origin where the setting came from, for error messages
 */
public record EngineOptions(List<Entry> entries, String origin) {

  private static final String FLAG = "engine-option";

  /**
   * Separates entries. Repeated flags are joined by line breaks. A comma is a separator only before
   * {@code name=}, so that a value can be a list.
   */
  private static final Pattern SEPARATOR = Pattern.compile("\n|,(?=\\s*+(?:[\\w.-]++\\s*+=|,|$))");

  private static final Pattern ENTRY = Pattern.compile("(?:([\\w-]++)\\.)?([\\w.-]++)\\s*+=(.*)");

  /**
   * One option.
   *
   * @param engine the engine that it applies to; empty for the member's own engine
   * @param text the entire entry, redacted for error messages
   */
  public record Entry(String engine, String name, String value, String text) {}

  static EngineOptions read(Settings settings, Set<String> engines) {
    Setting setting = settings.get(FLAG);
    List<Entry> entries = new ArrayList<>();
    for (String part : SEPARATOR.split(setting.value(), -1)) {
      if (!part.isBlank()) {
        entries.add(
            parseEntry(
                new Setting(
                    setting.flag(),
                    part.strip(),
                    setting.source(),
                    setting.origin(),
                    setting.warnings()),
                engines));
      }
    }
    return new EngineOptions(List.copyOf(entries), setting.origin());
  }

  private static Entry parseEntry(Setting part, Set<String> engines) {
    Matcher entry = ENTRY.matcher(part.value());
    if (!entry.matches()) {
      throw part.invalid("must be NAME=VALUE or ENGINE.NAME=VALUE");
    }
    String engine = entry.group(1) == null ? "" : entry.group(1).toLowerCase(Locale.ROOT);
    if (!engine.isEmpty() && !engines.contains(engine)) {
      throw part.invalid(
          "the engine before the dot must be one of "
              + String.join(", ", engines.stream().sorted().toList()));
    }
    String name = entry.group(2).toLowerCase(Locale.ROOT);
    return new Entry(engine, name, entry.group(3).strip(), part.printable());
  }

  /** Returns only the entries that specify an engine. */
  public EngineOptions engineSpecificOnly() {
    return new EngineOptions(
        entries.stream().filter(it -> !it.engine().isEmpty()).toList(), origin);
  }

  /**
   * Validates all entries, including those for other engines, and returns the values for the chosen
   * engine.
   *
   * @param engines all engines by name
   * @throws ConfigException if an entry is unknown or invalid; the message names the first such
   *     entry and the problem
   */
  public Map<String, String> valuesFor(EngineProvider chosen, Map<String, EngineProvider> engines) {
    Map<String, String> values = new HashMap<>();
    for (Entry entry : entries) {
      EngineProvider engine = engines.getOrDefault(entry.engine(), chosen);
      try {
        find(engine, entry).parse(entry.value());
      } catch (IllegalArgumentException e) {
        throw invalid(entry, violatedRule(e, entry));
      }
      if (engine.name().equals(chosen.name())) {
        values.put(entry.name(), entry.value());
      }
    }
    return values;
  }

  /**
   * Returns the rule from an option parser's exception. A plug-in's parser may also quote the
   * value, which is redacted if necessary.
   */
  private static String violatedRule(IllegalArgumentException failure, Entry entry) {
    String rule = String.valueOf(failure.getMessage());
    if (failure.getClass() != IllegalArgumentException.class || failure.getCause() != null) {
      return ParseFailure.describe(failure);
    }
    boolean hidden = !entry.text().endsWith(entry.value());
    return (hidden ? rule.replace(entry.value(), Secrets.HIDDEN) : rule)
        .replaceAll("\\p{Cc}+", " ");
  }

  private EngineOption<?> find(EngineProvider engine, Entry entry) {
    List<String> names = new ArrayList<>();
    for (EngineOption<?> option : engine.supportedOptions()) {
      if (option.name().equals(entry.name())) {
        return option;
      }
      names.add(option.name());
    }
    String supportedOptionsText =
        names.isEmpty()
            ? " has no options"
            : " supports only the options " + String.join(", ", names);
    throw invalid(
        entry, engine.name() + supportedOptionsText + Suggestions.hint(entry.name(), names, ""));
  }

  private ConfigException invalid(Entry entry, String rule) {
    return ConfigException.invalidRedactedValue(FLAG, entry.text(), rule + " (" + origin + ")");
  }
}
