package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Command;
import io.mooring.cli.command.CommandParser;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Compare;
import io.mooring.client.Op;
import io.mooring.client.Txn;
import io.mooring.client.TxnResult;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/** The {@code mooring txn} command. It parses each request with the command of the same name. */
@CommandLine.Command(
    name = "txn",
    exitCodeOnInvalidInput = UsageException.ETCDCTL_BAD_ARGUMENTS,
    description = {
      "Run a transaction that is read from standard input.",
      "",
      "The input has three sections, and each ends with an empty line: the comparisons, the"
          + " requests to run if all of them are true, and the requests to run otherwise.",
      "",
      "  value(\"color\") = \"blue\"",
      "",
      "  put color \"dark green\"",
      "",
      "  get color",
      "",
      "Compare a key's value, version, create, mod or lease with =, !=, < or >. A request is a get,"
          + " put or del command.",
      "",
      "Prints SUCCESS or FAILURE and the result of each request, and exits with 0 in both cases."
          + " Exits with 3 for invalid input, and with 4 if the transaction was sent but got no"
          + " response, so it may have been applied."
    })
public final class TxnCommand extends ClientCommand {

  /** etcdctl's exit code for input that does not parse. */
  private static final int INVALID_INPUT = 3;

  /** Keeps endless input from filling the heap. Servers accept far less by default. */
  private static final int MAX_INPUT_MIB = 16;

  private static final Map<String, Class<?>> REQUEST_COMMANDS =
      Map.of("get", GetCommand.class, "put", PutCommand.class, "del", DelCommand.class);

  /** The options of {@code get}, {@code put} and {@code del} that are allowed in a transaction. */
  private static final Set<String> REQUEST_OPTIONS =
      Set.of(
          "--prefix",
          "--from-key",
          "--rev",
          "--limit",
          "--sort-by",
          "--order",
          "--consistency",
          "--keys-only",
          "--count-only",
          "--print-value-only",
          "--lease",
          "--ignore-lease",
          "--prev-kv");

  @Option(
      names = {"-i", "--interactive"},
      order = 1,
      description = "Prompt for each section of the transaction")
  private boolean interactive;

  private int lineNumber;
  private int inputBytes;

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    Function<TxnLine, TxnOperation<?>> requestParser =
        line -> parseRequest(line.parseArguments(), invocation);
    List<Compare> comparisons = readSection("compares:", TxnLine::parseComparison, invocation);
    List<TxnOperation<?>> success =
        readSection("success requests (get, put, del):", requestParser, invocation);
    List<TxnOperation<?>> failure =
        readSection("failure requests (get, put, del):", requestParser, invocation);
    rejectTrailingInput(invocation.in());
    Txn txn =
        Txn.when(comparisons.toArray(Compare[]::new)).then(ops(success)).otherwise(ops(failure));
    TxnResult result = cluster.client().blocking().execute(txn);
    print(result, result.succeeded() ? success : failure, invocation.out());
    return 0;
  }

  private static Op<?>[] ops(List<TxnOperation<?>> operations) {
    return operations.stream().map(TxnOperation::op).toArray(Op<?>[]::new);
  }

  private <T> List<T> readSection(
      String prompt, Function<TxnLine, T> parser, Invocation invocation) {
    if (interactive || invocation.host().isStdinTerminal()) {
      // Prompt on standard output only with -i, as etcdctl does, and never if the output is JSON.
      (interactive && !isJsonOutput() ? invocation.out() : invocation.err()).println(prompt);
    }
    List<T> items = new ArrayList<>();
    try {
      TxnLine line = readLine(invocation.in());
      while (!line.isBlank()) {
        items.add(parser.apply(line));
        line = readLine(invocation.in());
      }
    } catch (UsageException e) {
      throw invalidLine(e.getMessage());
    } catch (IOException e) {
      throw unreadable(e);
    }
    return items;
  }

  /**
   * Fails if anything but whitespace follows the last section, as it does if a stray empty line has
   * moved requests into the wrong section. Does not wait for more input, because the caller may
   * keep standard input open until it has the result, as etcdctl allows.
   */
  private void rejectTrailingInput(InputStream in) {
    lineNumber++;
    try {
      for (int next; in.available() > 0 && (next = in.read()) >= 0; ) {
        if (!TxnLine.isSpace(next) || ++inputBytes >= MAX_INPUT_MIB << 20) {
          throw invalidLine(
              "unexpected input after the third section; each empty line ends a section");
        }
        lineNumber += next == '\n' ? 1 : 0;
      }
    } catch (IOException e) {
      throw unreadable(e);
    }
  }

  private UsageException invalidLine(@Nullable String reason) {
    return new UsageException("txn: line " + lineNumber + ": " + reason, INVALID_INPUT);
  }

  private static StartupException unreadable(IOException e) {
    return new StartupException("txn: cannot read standard input: " + e.getMessage());
  }

  /**
   * Reads a line. Fails at the end of the input, so that a truncated transaction is never applied.
   */
  private TxnLine readLine(InputStream in) throws IOException {
    lineNumber++;
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (int next; (next = in.read()) != '\n'; line.write(next)) {
      if (next < 0) {
        throw UsageException.invalid(
            "unexpected end of input; end each of the three sections (comparisons, success"
                + " requests and failure requests) with an empty line");
      }
      if (++inputBytes >= MAX_INPUT_MIB << 20) {
        throw UsageException.invalid("the input must be smaller than " + MAX_INPUT_MIB + " MiB");
      }
    }
    return new TxnLine(line.toByteArray());
  }

  private TxnOperation<?> parseRequest(List<String> words, Invocation invocation) {
    Class<?> type = REQUEST_COMMANDS.get(words.get(0));
    if (type == null) {
      throw UsageException.invalid("expected a get, put or del request");
    }
    CommandLine program = CommandParser.model(CommandSpec.create().name("mooring"), List.of(type));
    Command command = CommandParser.parse(program, words);
    if (!type.isInstance(command)) {
      throw UsageException.invalid("--help is not supported in a transaction");
    }
    for (OptionSpec option : program.getParseResult().subcommand().matchedOptions()) {
      if (!REQUEST_OPTIONS.contains(option.longestName())) {
        throw UsageException.invalid(option.longestName() + " is not supported in a transaction");
      }
    }
    List<String> repeated = CommandParser.overriddenOptions(program);
    if (!repeated.isEmpty()) {
      throw UsageException.invalid(repeated.get(0) + " is given twice, with different values");
    }
    if (command instanceof GetCommand get) {
      return get.inTransaction(invocation, isJsonOutput());
    }
    return command instanceof PutCommand put
        ? put.inTransaction(invocation)
        : ((DelCommand) command).inTransaction(invocation);
  }

  private void print(TxnResult result, List<TxnOperation<?>> executed, PrintStream out) {
    if (isJsonOutput()) {
      JsonObject object =
          new JsonObject()
              .put("succeeded", result.succeeded())
              .put("revision", result.revision())
              .put("responses", executed.stream().map(it -> it.json(result)).toList());
      out.println(SafeText.json(object));
      return;
    }
    out.println(result.succeeded() ? "SUCCESS" : "FAILURE");
    for (TxnOperation<?> operation : executed) {
      out.println();
      operation.print(result);
    }
  }
}
