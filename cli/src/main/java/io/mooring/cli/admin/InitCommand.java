package io.mooring.cli.admin;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.command.Values;
import io.mooring.cli.process.Program;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Setting;
import io.mooring.config.Settings;
import io.mooring.member.MemberTls;
import io.mooring.member.bootstrap.ClusterInit;
import io.mooring.net.tls.Tls;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The command {@code mooring init}. */
@CommandLine.Command(
    name = "init",
    customSynopsis = "mooring init [--command-timeout DURATION] [flags of a member]",
    description = {
      "Founds a new cluster of members that wait with --initial-cluster-state join.",
      "",
      "It reads the flags, variables and --config-file of a member. Of these it needs"
          + " --initial-cluster, and --initial-cluster-token or a peer certificate (--certs-dir)."
          + " It refuses if any member knows of a cluster."
    })
public final class InitCommand implements Command {

  @Option(
      names = "--command-timeout",
      paramLabel = "DURATION",
      description = "how long to wait for all founders [60s]")
  private String timeout = "60s";

  private final List<String> flags = new ArrayList<>();

  @Override
  public List<String> takeServerFlags(List<String> words) {
    List<String> own = new ArrayList<>();
    for (Iterator<String> rest = words.iterator(); rest.hasNext(); ) {
      String word = rest.next();
      if (!word.matches("--?command-timeout(=.*)?")) {
        flags.add(word);
      } else if (!word.contains("=") && rest.hasNext()) {
        own.addAll(List.of(word, rest.next()));
      } else {
        own.add(word);
      }
    }
    return own;
  }

  @Override
  public int run(Invocation invocation) {
    invocation.host().silenceLog();
    Duration limit = Values.duration("command-timeout", timeout);
    CommandLineParser.Parsed parsed = CommandLineParser.parse(flags.toArray(String[]::new));
    if (parsed.action() != CommandLineParser.Action.START) {
      throw UsageException.syntax("init takes only settings; see mooring help init");
    }
    parsed.notes().forEach(note -> invocation.err().println("mooring: " + SafeText.of(note)));
    Settings settings = Settings.resolve(parsed.flags(), invocation.environment());
    NodeConfig config = NodeConfig.read(settings, Program.engineNames());
    invocation.warnOfUnknownSettings(config);
    if (settings.get("initial-cluster").source() == Setting.Source.DEFAULT
        && !config.cluster().needsInit()) {
      throw UsageException.syntax(
          "init needs the settings of a member: --config-file, or --initial-cluster");
    }
    try (Tls tls = MemberTls.read(config.tls().peers())) {
      long clusterId =
          ClusterInit.run(
              config, tls, limit, reason -> invocation.err().println(SafeText.of(reason)));
      String names = String.join(", ", new TreeSet<>(config.cluster().members().keySet()));
      invocation.out().printf(Locale.ROOT, "founded cluster %x of %s%n", clusterId, names);
    }
    return 0;
  }
}
