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
 * The entries of the setting {@code engine-option}. Each is {@code name=value} for whichever engine
 * the member has, or {@code engine.name=value} for one engine, so that the members of a mixed
 * cluster can share their settings.
 *
 * <p>Only their form is checked when they are read. Names and values are checked by {@link
 * #valuesFor}, since it may be the data directory that decides the engine.
 *
 * @param entries in the order in which they were given; of two for one option the last wins
 * @param origin the place that sets them, for error messages
 */
public record EngineOptions(List<Entry> entries, String origin) {

  private static final String FLAG = "engine-option";

  /**
   * Repeated flags are joined by line breaks. A comma counts only before {@code name=}, so that a
   * value may be a list.
   */
  private static final Pattern SEPARATOR = Pattern.compile("\n|,(?=\\s*+(?:[\\w.-]++\\s*+=|,|$))");

  private static final Pattern ENTRY = Pattern.compile("(?:([\\w-]++)\\.)?([\\w.-]++)\\s*+=(.*)");

  /**
   * One option.
   *
   * @param engine the engine that it is meant for; empty for that of the member
   * @param text the whole entry, as an error message may show it
   */
  public record Entry(String engine, String name, String value, String text) {}

  static EngineOptions read(Settings settings, Set<String> engines) {
    Setting setting = settings.get(FLAG);
    List<Entry> entries = new ArrayList<>();
    for (String part : SEPARATOR.split(setting.value(), -1)) {
      if (!part.isBlank()) {
        entries.add(
            entry(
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

  private static Entry entry(Setting part, Set<String> engines) {
    Matcher entry = ENTRY.matcher(part.value());
    if (!entry.matches()) {
      throw part.refuse("must be NAME=VALUE or ENGINE.NAME=VALUE");
    }
    String engine = entry.group(1) == null ? "" : entry.group(1).toLowerCase(Locale.ROOT);
    if (!engine.isEmpty() && !engines.contains(engine)) {
      throw part.refuse(
          "the engine before the dot must be one of "
              + String.join(", ", engines.stream().sorted().toList()));
    }
    String name = entry.group(2).toLowerCase(Locale.ROOT);
    return new Entry(engine, name, entry.group(3).strip(), part.printable());
  }

  /** Returns the entries that name their engine. */
  public EngineOptions named() {
    return new EngineOptions(
        entries.stream().filter(it -> !it.engine().isEmpty()).toList(), origin);
  }

  /**
   * Checks all entries, also those for other engines, and returns the values for one engine.
   *
   * @param engines all engines by name
   * @throws ConfigException names the first entry that is unknown or invalid, and the rule
   */
  public Map<String, String> valuesFor(EngineProvider chosen, Map<String, EngineProvider> engines) {
    Map<String, String> values = new HashMap<>();
    for (Entry entry : entries) {
      EngineProvider engine = engines.getOrDefault(entry.engine(), chosen);
      try {
        find(engine, entry).parse(entry.value());
      } catch (IllegalArgumentException e) {
        throw refuse(entry, rule(e, entry));
      }
      if (engine.name().equals(chosen.name())) {
        values.put(entry.name(), entry.value());
      }
    }
    return values;
  }

  /** An option's parser states its rule, but that of a plug-in may also quote the value. */
  private static String rule(IllegalArgumentException failure, Entry entry) {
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
    String known =
        names.isEmpty()
            ? " has no options"
            : " supports only the options " + String.join(", ", names);
    throw refuse(entry, engine.name() + known + Nearest.hint(entry.name(), names, ""));
  }

  private ConfigException refuse(Entry entry, String rule) {
    return ConfigException.displayed(FLAG, entry.text(), rule + " (" + origin + ")");
  }
}
