package io.mooring.cli;

import io.mooring.api.error.Secrets;
import io.mooring.base.StartException;
import io.mooring.bench.Benchmark;
import io.mooring.bench.Usage;
import io.mooring.bench.client.Connector.Credentials;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.LoginOptions;
import io.mooring.cli.command.Parser;
import io.mooring.cli.command.UsageException;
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

/** The command {@code mooring bench}, which runs a {@link Benchmark}. */
@CommandLine.Command(
    name = "bench",
    exitCodeOnInvalidInput = 1,
    description = {
      "Compares storage engines, or any servers that speak etcd's API.",
      "",
      """
      It runs on this machine, says which engine wins at what, and writes one HTML page. Without a \
      load and options it compares all engines under the calls of a service registry, within five \
      minutes. For example:
        mooring bench --from backup.db --like http://localhost:2379
        mooring bench size put get --values records --engines lmdb,rocksdb:compression=zstd
        mooring bench put=1,get=9 --distribution zipfian --against etcd
        mooring bench put get --keys 10000,100000,1000000 --rate 5000\
      """
    })
final class BenchCommand implements Command {

  private final BenchProgram program = new BenchProgram();
  private final Usage usage = new Usage(program);
  private CommandSpec spec = CommandSpec.create();

  /** ETCDCTL_ENDPOINTS is left out: a variable must not aim a benchmark at a running cluster. */
  @Mixin private final LoginOptions login = new LoginOptions();

  @Parameters(paramLabel = "LOAD", description = "see above [the calls of a service registry]")
  private List<String> loads = new ArrayList<>();

  /** The options and most of the help come from the loads. */
  @Spec
  void declareOptions(CommandSpec model) {
    spec = model;
    usage.declare(model);
  }

  @Override
  public CommandLine helpTopic(CommandLine model, List<String> words) {
    @Nullable CommandSpec ofLoad = usage.helpOfLoad(words);
    return ofLoad == null ? model : Parser.model(ofLoad, List.of());
  }

  @Override
  public int run(Invocation invocation) {
    ParseResult parsed = spec.commandLine().getParseResult();
    String line = "./mooring " + Secrets.hideInCommand(parsed.originalArgs());
    try {
      Benchmark.run(
          loads,
          usage.arguments(parsed),
          withUser -> credentials(invocation, withUser),
          line,
          program,
          invocation.out(),
          invocation::noteIgnored);
      return 0;
    } catch (IllegalArgumentException e) {
      throw UsageException.invalid("bench: " + e.getMessage());
    } catch (IOException e) {
      throw new StartException("bench: " + e.getMessage());
    }
  }

  private Credentials credentials(Invocation invocation, boolean withUser) {
    Map<String, String> values =
        withUser ? login.valuesWithPassword(invocation) : login.values(invocation.environment());
    String user = withUser ? values.get("user") : null;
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
      throw UsageException.invalid(name, path, "is no readable file");
    }
    return path == null ? null : Path.of(path);
  }
}
