package io.mooring.bench.options;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;

/**
 * The options of a command line, as unparsed strings. One option may apply to several workloads,
 * each with its own default, so every object that declares options is populated separately.
 */
public final class RawOptions {

  /**
   * Options that accept a list of values, to produce a growth curve. Only one option per run may
   * have several values.
   */
  public static final List<String> MULTI_VALUE_OPTIONS =
      List.of(
          "--keys",
          "--value-size",
          "--versions",
          "--leases",
          "--watchers",
          "--instances",
          "--clients",
          "--members",
          "--replicas");

  private final Map<String, List<String>> valuesByOption;
  private final HostApplication application;
  private final Converters converters;
  private final Map<String, Object> converted = new HashMap<>();

  /**
   * Wraps the given options.
   *
   * @param valuesByOption the values given for each option, keyed by its name including the dashes
   */
  public RawOptions(Map<String, List<String>> valuesByOption, HostApplication application) {
    valuesByOption.forEach((name, values) -> {
      if (values.contains("")) {
        throw new IllegalArgumentException(name + " requires a value");
      }
    });
    this.valuesByOption = valuesByOption;
    this.application = application;
    this.converters = new Converters(application);
  }

  /** Returns a copy with default values added for the options that were not given. */
  public RawOptions withDefaults(Map<String, String> defaults) {
    Map<String, List<String>> all = new LinkedHashMap<>(valuesByOption);
    defaults.forEach((name, text) -> all.putIfAbsent(name, List.of(text)));
    return new RawOptions(all, application);
  }

  /** Returns the names of the options that were given. */
  public Set<String> names() {
    return valuesByOption.keySet();
  }

  /** Returns the options that an object declares with picocli annotations. */
  public List<OptionSpec> declaredBy(Object annotated) {
    return model(annotated).options();
  }

  /**
   * Sets the option fields that an object declares.
   *
   * @throws IllegalArgumentException if a value is invalid; the message names the option and says
   *     what is allowed
   */
  public void applyTo(Object annotated) {
    CommandLine parser = new CommandLine(model(annotated));
    parser.setExpandAtFiles(false).setAllowOptionsAsOptionParameters(true);
    List<String> words = new ArrayList<>();
    for (OptionSpec option : parser.getCommandSpec().options()) {
      String name = option.longestName();
      valuesByOption.getOrDefault(name, List.of()).forEach(text -> words.add(name + "=" + text));
    }
    words.removeIf(word -> word.matches("--rate=[+-]?0+")); // 0 means the default
    try {
      for (OptionSpec option : parser.parseArgs(words.toArray(String[]::new)).matchedOptions()) {
        converted.put(option.longestName(), option.getValue());
      }
    } catch (ParameterException e) {
      throw new IllegalArgumentException(
          e.getArgSpec() instanceof OptionSpec option && e.getCause() != null
              ? option.longestName() + ": " + e.getCause().getMessage()
              : e.getMessage(),
          e);
    }
  }

  private CommandSpec model(Object annotated) {
    CommandSpec model = CommandSpec.create();
    for (OptionSpec option : CommandSpec.forAnnotatedObject(annotated).options()) {
      model.addOption(converters.typed(option));
    }
    return model;
  }

  /** Returns the option that has several values, or null. */
  public @Nullable String multiValueOption() {
    List<String> lists =
        MULTI_VALUE_OPTIONS.stream().filter(name -> values(name).size() > 1).toList();
    if (lists.size() > 1) {
      throw new IllegalArgumentException(
          "only one option can have multiple values, but got " + String.join(" and ", lists));
    }
    return lists.isEmpty() ? null : lists.get(0);
  }

  /**
   * Returns one set of options per value of the {@link #multiValueOption}, or just this set if
   * there is no such option.
   */
  public List<RawOptions> steps() {
    @Nullable String name = multiValueOption();
    if (name == null) {
      return List.of(this);
    }
    List<RawOptions> steps = new ArrayList<>();
    for (String value : values(name)) {
      if (value.matches("0[0-9]+")) {
        throw new IllegalArgumentException(
            name + ": commas separate multiple values; use 10000 instead of 10,000");
      }
      Map<String, List<String>> stepValues = new LinkedHashMap<>(valuesByOption);
      stepValues.put(name, List.of(value));
      steps.add(new RawOptions(stepValues, application));
    }
    return List.copyOf(steps);
  }

  /**
   * Returns the value of one of the {@link #MULTI_VALUE_OPTIONS}. {@link #applyTo} must have parsed
   * that option.
   */
  public int number(String name) {
    return (Integer) Objects.requireNonNull(converted.get(name), name);
  }

  private List<String> values(String name) {
    return List.of(String.join(",", valuesByOption.getOrDefault(name, List.of())).split(",", -1));
  }
}
