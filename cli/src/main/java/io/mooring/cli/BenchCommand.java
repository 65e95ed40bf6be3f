package io.mooring.cli;

import io.mooring.api.error.Secrets;
import io.mooring.base.StartupException;
import io.mooring.bench.Benchmark;
import io.mooring.bench.CommandSyntax;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.CommandParser;
import io.mooring.cli.command.CredentialOptions;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.UsageException;
import io.mooring.loadclient.GrpcConnector.Credentials;
import io.mooring.net.tls.ClientTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;

/** The {@code mooring bench} command, which runs a {@link Benchmark}. */
@CommandLine.Command(
    name = "bench",
    exitCodeOnInvalidInput = 1,
    description = "Benchmark the storage engines, or any server with the etcd v3 API.")
final class BenchCommand implements Command {

  private final BenchHost host = new BenchHost();
  private final CommandSyntax syntax = new CommandSyntax(host);
  private CommandSpec spec = CommandSpec.create();

  /**
   * Of the usual client options, only the credential options are mixed in. ETCDCTL_ENDPOINTS is
   * ignored, so that the environment cannot point a benchmark at a live cluster.
   */
  @Mixin private final CredentialOptions credentialOptions = new CredentialOptions();

  @Parameters(paramLabel = "WORKLOAD", description = "Workloads to run, in order")
  private List<String> loads = new ArrayList<>();

  /** Declares the options at run time, because the workloads define them. */
  @Spec
  void declareOptions(CommandSpec model) {
    spec = model;
    syntax.declare(model);
  }

  @Override
  public CommandLine helpTopic(CommandLine model, List<String> words) {
    return CommandParser.model(syntax.help(words), List.of());
  }

  @Override
  public int run(Invocation invocation) {
    ParseResult parsed = spec.commandLine().getParseResult();
    String commandLine = "./mooring " + Secrets.hideInCommand(parsed.originalArgs());
    try {
      Benchmark.run(
          loads,
          syntax.arguments(parsed),
          needsUser -> credentials(invocation, needsUser),
          commandLine,
          host,
          invocation.out(),
          invocation::noteIgnored);
      return 0;
    } catch (IllegalArgumentException e) {
      throw UsageException.invalid("bench: " + e.getMessage());
    } catch (IOException e) {
      throw new StartupException("bench: " + e.getMessage());
    }
  }

  private Credentials credentials(Invocation invocation, boolean needsUser) {
    Map<String, String> values =
        needsUser
            ? credentialOptions.valuesWithPassword(invocation)
            : credentialOptions.values(invocation.environment());
    String user = needsUser ? values.get("user") : null;
    String password = values.get("password");
    return new Credentials(
        file(values, "cacert"),
        file(values, "cert"),
        file(values, "key"),
        user == null || password == null || user.contains(":") ? user : user + ":" + password,
        !"true".equals(values.get(ClientTls.SKIP_VERIFY)));
  }

  private static @Nullable Path file(Map<String, String> values, String name) {
    String path = values.get(name);
    if (path != null && !Files.isReadable(Path.of(path))) {
      throw UsageException.invalid(name, path, "is not a readable file");
    }
    return path == null ? null : Path.of(path);
  }
}
