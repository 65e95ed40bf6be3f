package io.mooring.cli.admin;

import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.cli.process.ProgramInfo;
import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Setting;
import io.mooring.config.Settings;
import io.mooring.member.MemberTls;
import io.mooring.member.bootstrap.ClusterInit;
import io.mooring.net.tls.TlsSupport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The {@code mooring init} command. */
@CommandLine.Command(
    name = "init",
    customSynopsis = "mooring init [--command-timeout DURATION] [member flags]",
    description = {
      "Bootstrap a new cluster.",
      "",
      "Start the initial members with --initial-cluster-state join, then run this command once."
          + " It reads the same flags, environment variables and --config-file as a member, and"
          + " requires --initial-cluster and either --initial-cluster-token or a peer certificate"
          + " (--certs-dir). It fails if any member already belongs to a cluster."
    })
public final class InitCommand implements Command {

  @Option(
      names = "--command-timeout",
      paramLabel = "DURATION",
      description = "How long to wait for all initial members (default: 60s)")
  private String timeout = "60s";

  private final List<String> flags = new ArrayList<>();

  @Override
  public List<String> takeServerFlags(List<String> words) {
    List<String> commandArguments = new ArrayList<>();
    for (Iterator<String> rest = words.iterator(); rest.hasNext(); ) {
      String word = rest.next();
      if (!word.matches("--?command-timeout(=.*)?")) {
        flags.add(word);
      } else if (!word.contains("=") && rest.hasNext()) {
        commandArguments.addAll(List.of(word, rest.next()));
      } else {
        commandArguments.add(word);
      }
    }
    return commandArguments;
  }

  @Override
  public int run(Invocation invocation) {
    invocation.host().disableLogging();
    Duration limit = OptionValues.duration("command-timeout", timeout);
    CommandLineParser.Parsed parsed = CommandLineParser.parse(flags.toArray(String[]::new));
    if (parsed.action() != CommandLineParser.Action.START) {
      throw UsageException.syntax(
          "init accepts only a member's configuration flags (see mooring help init)");
    }
    parsed.notes().forEach(note -> invocation.err().println("mooring: " + SafeText.of(note)));
    Settings settings = Settings.resolve(parsed.flags(), invocation.environment());
    NodeConfig config = NodeConfig.read(settings, ProgramInfo.engineNames());
    invocation.warnAboutUnknownSettings(config);
    if (settings.get("initial-cluster").source() == Setting.Source.DEFAULT
        && !config.cluster().needsInit()) {
      throw UsageException.syntax(
          "init requires a member's configuration: pass --config-file or --initial-cluster");
    }
    try (TlsSupport tls = MemberTls.read(config.tls().peers())) {
      long clusterId =
          ClusterInit.run(
              config, tls, limit, reason -> invocation.err().println(SafeText.of(reason)));
      String names = String.join(", ", new TreeSet<>(config.cluster().members().keySet()));
      invocation
          .out()
          .printf(Locale.ROOT, "bootstrapped cluster %x with members %s%n", clusterId, names);
    }
    return 0;
  }
}
