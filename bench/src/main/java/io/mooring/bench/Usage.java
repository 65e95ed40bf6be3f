package io.mooring.bench;

import io.mooring.bench.options.Arguments;
import io.mooring.bench.options.Program;
import io.mooring.bench.options.RunOptions;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * The syntax and the help of {@code mooring bench}, which follow from the annotations of its loads.
 * The command accepts the options of all loads, as texts and in any place; {@link Plan} gives each
 * load those that it declares.
 */
public final class Usage {

  /** What the other commands call these options. A load knows an option by its first name. */
  private static final Map<String, String> SYNONYMS =
      Map.of("--members", "--nodes", "--engines", "--storage-engine");

  private final Program program;
  private final Arguments none;
  private final Workload mix;
  private final List<Workload> others;

  public Usage(Program program) {
    this.program = program;
    this.none = new Arguments(Map.of(), program);
    Progress silent =
        new Progress(
            new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
    Setup defaults = Setup.of(program, new RunOptions(), new HashMap<>(), false, silent);
    this.mix = new MixBench(MixBench.REGISTRY_CALLS, defaults);
    this.others = Workloads.all(defaults);
  }

  /** Adds the options and the list of loads to the model of the command. */
  public void declare(CommandSpec command) {
    List<String> help = new ArrayList<>(List.of(command.usageMessage().description()));
    help.add("");
    help.addAll(List.of(annotation(mix).description()));
    help.addAll(List.of("", "Other loads, whose options `mooring bench LOAD --help` explains:"));
    for (Workload load : others) {
      help.add("  %-15s%s".formatted(load.name(), annotation(load).header()[0]));
    }
    command.usageMessage().description(help.toArray(String[]::new));
    command
        .usageMessage()
        .footer(
            "Growth curves: give several values, such as 10,100,1000, to one of "
                + String.join(", ", Arguments.GROWING)
                + ". Each value gets new servers. Set --rate, so that all latencies are taken at"
                + " the same rate.");

    Workloads.optionsOf(mix, none).forEach(option -> command.addOption(asText(option).build()));
    none.declaredBy(new RunOptions()).forEach(option -> command.addOption(asText(option).build()));
    declareOptionsOfOthers(command);
  }

  /** What such an option means depends on the load, so the help only names those that take it. */
  private void declareOptionsOfOthers(CommandSpec command) {
    Map<String, OptionSpec> options = new LinkedHashMap<>();
    Map<String, List<String>> takers = new LinkedHashMap<>();
    for (Workload load : others) {
      for (OptionSpec option : Workloads.optionsOf(load, none)) {
        options.putIfAbsent(option.longestName(), option);
        takers.computeIfAbsent(option.longestName(), name -> new ArrayList<>()).add(load.name());
      }
    }
    options.keySet().removeIf(name -> command.findOption(name) != null);
    for (OptionSpec option : options.values()) {
      String loads = String.join(", ", takers.getOrDefault(option.longestName(), List.of()));
      command.addOption(asText(option).description("of " + loads).build());
    }
  }

  /** Returns a model for the help of the first load that the words name; null if there is none. */
  public @Nullable CommandSpec helpOfLoad(List<String> words) {
    for (String word : words) {
      for (Workload load : others) {
        if (load.name().equals(word)) {
          CommandSpec help = CommandSpec.create().name("mooring bench " + word);
          help.usageMessage()
              .description(annotation(load).description())
              .footer("`mooring bench --help` has the options that choose targets and files.");
          Workloads.optionsOf(load, none).forEach(option -> help.addOption(asText(option).build()));
          return help;
        }
      }
    }
    return null;
  }

  /** Returns the options of a command line that was parsed with the {@link #declare}d model. */
  public Arguments arguments(ParseResult parsed) {
    Map<String, List<String>> texts = new LinkedHashMap<>();
    for (OptionSpec option : parsed.matchedOptions()) {
      List<String> all =
          option.getValue() instanceof Boolean flag
              ? List.of(flag.toString())
              : option.originalStringValues();
      texts.put(option.names()[0], option.isMultiValue() ? all : List.of(all.get(all.size() - 1)));
    }
    return new Arguments(texts, program);
  }

  private static Command annotation(Workload load) {
    return load.getClass().getAnnotation(Command.class);
  }

  private static OptionSpec.Builder asText(OptionSpec option) {
    // A list with commas is one value, which a later one replaces.
    boolean repeatable = option.isMultiValue() && option.splitRegex().isEmpty();
    Class<?> textType = repeatable ? String[].class : String.class;
    String name = option.longestName();
    String synonym = SYNONYMS.get(name);
    return OptionSpec.builder(synonym == null ? new String[] {name} : new String[] {name, synonym})
        .type(option.typeInfo().isBoolean() ? boolean.class : textType)
        .paramLabel(option.paramLabel())
        .description(option.description());
  }
}
