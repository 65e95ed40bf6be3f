package io.mooring.bench;

import io.mooring.bench.options.HostApplication;
import io.mooring.bench.options.RawOptions;
import io.mooring.bench.options.RunOptions;
import io.mooring.bench.support.Text;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Derives the syntax and help of {@code mooring bench} from the workloads' annotations. The command
 * accepts the options of all workloads, as strings and in any position; {@link Plan} then gives
 * each workload the ones it declares.
 */
public final class CommandSyntax {

  /** Aliases that match the option names of other commands. Workloads see only the primary name. */
  private static final Map<String, String> SYNONYMS =
      Map.of("--members", "--nodes", "--engines", "--storage-engine");

  /** The word after {@code help bench} that asks for every workload and option. */
  private static final String ALL = "all";

  /** The workloads and options that most evaluations need. The overview shows only these. */
  private static final Set<String> ESSENTIALS =
      Set.of(
          "fleet",
          "capacity",
          "quiet",
          "watch",
          "failover",
          "size",
          "--engines",
          "--against",
          "--quick",
          "--production",
          "--like",
          "--output");

  /** Matches an argument that starts with an operation name. */
  private static final Pattern OPERATION =
      Pattern.compile("(put|get|compare-and-put|range|txn|delete|lease|renew)([-=,].*)?");

  private static final String INTRODUCTION =
      """
      Benchmark the storage engines, or any server with the etcd v3 API, on this machine and \
      write an HTML report. The default workload is the request mix of a service registry.

      Compare the storage engines roughly (about a minute) or thoroughly (about five):
        mooring bench --quick
        mooring bench
      Compare with etcd, on one member or with production settings under normal load:
        mooring bench --against etcd
        mooring bench fleet --normal-load --production --engines lmdb --against etcd
      Use your own data from a backup, and the request mix of a running member:
        mooring bench --from backup.db --like http://localhost:2379
      """;

  private static final String SIMPLE_MIXES =
      "Workloads:\n"
          + "  put, get       Write or read a key; combine them with weights, as in put=1,get=9";

  private static final String MIX_DESCRIPTION =
      "Measures the throughput and latency of an operation or a mix of operations. The default"
          + " workload is "
          + MixBench.REGISTRY_MIX
          + ", on keys that have leases and watchers.";

  private final HostApplication application;
  private final RawOptions emptyOptions;
  private final Workload mix;
  private final List<Workload> namedWorkloads;

  public CommandSyntax(HostApplication application) {
    this.application = application;
    this.emptyOptions = new RawOptions(Map.of(), application);
    ProgressDisplay silent =
        new ProgressDisplay(
            new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
    WorkloadContext defaults =
        WorkloadContext.of(application, new RunOptions(), new HashMap<>(), false, silent);
    this.mix = new MixBench(MixBench.REGISTRY_MIX, defaults);
    this.namedWorkloads = Workloads.all(defaults);
  }

  /** Adds the options of all workloads to the model that parses the command. */
  public void declare(CommandSpec command) {
    List<OptionSpec> options = new ArrayList<>(runOptions());
    options.addAll(Workloads.optionsOf(mix, emptyOptions));
    namedWorkloads.forEach(workload -> options.addAll(Workloads.optionsOf(workload, emptyOptions)));
    for (OptionSpec option : options) {
      if (command.findOption(option.longestName()) == null) {
        command.addOption(asText(option).build());
      }
    }
  }

  /**
   * Returns the help model for the first workload named in {@code words}, or for the overview if
   * there is none.
   */
  public CommandSpec help(List<String> words) {
    for (String word : words) {
      for (Workload workload : namedWorkloads) {
        if (workload.name().equals(word)) {
          return helpOf(workload, word, List.of(annotation(workload).description()));
        }
      }
      if (OPERATION.matcher(word).matches()) {
        return helpOf(
            mix, "[OPERATION[=WEIGHT],...]", List.of(MIX_DESCRIPTION, "", describeOperations()));
      }
    }
    return overview(words.contains(ALL));
  }

  private CommandSpec overview(boolean showAll) {
    List<String> text = new ArrayList<>(List.of(INTRODUCTION));
    text.addAll(showAll ? List.of(describeOperations(), "", "Scenarios:") : List.of(SIMPLE_MIXES));
    for (Workload workload : namedWorkloads) {
      if (showAll || ESSENTIALS.contains(workload.name())) {
        text.add("  %-15s%s".formatted(workload.name(), annotation(workload).header()[0]));
      }
    }
    CommandSpec help = CommandSpec.create().name("mooring bench");
    help.usageMessage()
        .customSynopsis("mooring bench [OPTIONS] [WORKLOAD...]")
        .description(text.toArray(String[]::new))
        .footer(
            "Each workload has its own options: see `mooring help bench WORKLOAD`. For the default"
                + " workload, see `mooring help bench put`. "
                + (showAll
                    ? "--endpoints and --like accept the same TLS and authentication options as"
                        + " other commands (see `mooring help get`)."
                    : "For all workloads and options, see `mooring help bench all`."));
    runOptions().stream()
        .filter(option -> showAll || ESSENTIALS.contains(option.longestName()))
        .forEach(option -> help.addOption(asText(option).build()));
    return help;
  }

  private CommandSpec helpOf(Workload workload, String name, List<String> description) {
    CommandSpec help = CommandSpec.create().name("mooring bench " + name);
    Workloads.optionsOf(workload, emptyOptions)
        .forEach(option -> help.addOption(asText(option).build()));
    List<String> multiValueOptions =
        RawOptions.MULTI_VALUE_OPTIONS.stream()
            .filter(option -> help.findOption(option) != null)
            .toList();
    List<String> footer = new ArrayList<>();
    if (!multiValueOptions.isEmpty()) {
      footer.add(
          ("To see how results scale, give a list of values such as 100,1000 to"
                  + " %s. Each value gets new members.%s")
              .formatted(
                  Text.join(multiValueOptions, "or"),
                  workload instanceof TwoPhaseWorkload
                      ? " Set --rate to measure latency at the same rate for all values."
                      : ""));
    }
    footer.add(
        "See `mooring help bench all` for the options that select targets and output files.");
    help.usageMessage()
        .description(description.toArray(String[]::new))
        .footer(footer.toArray(String[]::new));
    return help;
  }

  private String describeOperations() {
    return "Operations, which can be combined with weights, as in put=1,get=9:\n"
        + annotation(mix).description()[0].indent(2).stripTrailing();
  }

  private List<OptionSpec> runOptions() {
    return emptyOptions.declaredBy(new RunOptions());
  }

  /**
   * Extracts the options from a command line that was parsed with the model from {@link #declare}.
   */
  public RawOptions arguments(ParseResult parsed) {
    Map<String, List<String>> texts = new LinkedHashMap<>();
    for (OptionSpec option : parsed.matchedOptions()) {
      List<String> all =
          option.getValue() instanceof Boolean flag
              ? List.of(flag.toString())
              : option.originalStringValues();
      texts.put(option.names()[0], option.isMultiValue() ? all : List.of(all.getLast()));
    }
    return new RawOptions(texts, application);
  }

  private static Command annotation(Workload workload) {
    return workload.getClass().getAnnotation(Command.class);
  }

  private static OptionSpec.Builder asText(OptionSpec option) {
    // A comma-separated list counts as one value, so a later occurrence replaces it.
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
