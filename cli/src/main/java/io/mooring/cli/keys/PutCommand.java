package io.mooring.cli.keys;

import io.mooring.base.StartupException;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.Hints;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.NamespaceOption;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.UsageException;
import io.mooring.client.Bytes;
import io.mooring.client.Put;
import io.mooring.client.PutResult;
import io.mooring.console.DocumentValidator;
import io.mooring.member.bootstrap.RemoteCluster;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring put} command. */
@CommandLine.Command(
    name = "put",
    description = {
      "Write a key.",
      "",
      "If the key ends in .yml, .yaml or .properties and the value does not parse, the command"
          + " prints a warning. With --strict, it rejects the value instead.",
      "",
      "Use -- before a key or value that starts with a dash. Exits with 4 if the request was sent"
          + " but got no response, so it may have been applied."
    })
public final class PutCommand extends ClientCommand {

  /** Keeps endless input from filling the heap. Servers accept far less by default. */
  private static final int MAX_INPUT_MIB = 64;

  @Parameters(index = "0", paramLabel = "KEY", description = "Key to write")
  private String key = "";

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "VALUE",
      description = "Value to store (default: read from standard input)")
  private @Nullable String value;

  @Option(
      names = "--ttl",
      order = 1,
      paramLabel = "DURATION",
      description = "Attach the key to a new lease with this TTL, such as 30s")
  private @Nullable String ttl;

  @Option(
      names = "--lease",
      order = 2,
      paramLabel = "ID",
      description = "Attach the key to this lease (hexadecimal ID)")
  private @Nullable String lease;

  @Option(names = "--ignore-lease", order = 3, description = "Keep the key's current lease")
  private boolean keepLease;

  @Option(names = "--prev-kv", order = 4, description = "Also print the previous key and value")
  private boolean previous;

  @Option(
      names = "--strict",
      order = 5,
      description = "Reject a YAML or properties document that does not parse")
  private boolean strict;

  @Mixin private NamespaceOption namespace = new NamespaceOption();

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    checkLeaseOptions();
    Bytes storedKey = namespace.key(key);
    Bytes content =
        value == null ? readValueFromStdin(invocation) : OptionValues.bytes("VALUE", value);
    if (strict) {
      checkDocument(storedKey.toString(), content, invocation);
    }
    long leaseId =
        ttl == null
            ? leaseIdOption()
            : cluster
                .await(cluster.client().leases().grant(OptionValues.duration("ttl", ttl)))
                .id();
    PutResult result = cluster.client().blocking().execute(request(storedKey, content, leaseId));
    if (isJsonOutput()) {
      invocation.out().println(SafeText.json(toJson(result, leaseId)));
    } else {
      print(result, leaseId, invocation.out());
    }
    warnAboutLikelyMistakes(storedKey.toString(), content, invocation);
    return 0;
  }

  /** Returns this command as a request in a transaction. */
  TxnOperation<PutResult> inTransaction(Invocation invocation) {
    checkLeaseOptions();
    if (value == null) {
      throw UsageException.syntax("put requires VALUE");
    }
    long leaseId = leaseIdOption();
    return new TxnOperation<>(
        request(namespace.key(key), OptionValues.bytes("VALUE", value), leaseId),
        result -> toJson(result, leaseId),
        result -> print(result, leaseId, invocation.out()));
  }

  private void checkLeaseOptions() {
    if (Stream.of(ttl != null, lease != null, keepLease).filter(on -> on).count() > 1) {
      throw UsageException.syntax("--ttl, --lease and --ignore-lease are mutually exclusive");
    }
  }

  private Put request(Bytes storedKey, Bytes content, long leaseId) {
    Put put = Put.of(storedKey, content).withLease(leaseId);
    put = keepLease ? put.keepLease() : put;
    return previous ? put.withPrevious() : put;
  }

  private static void checkDocument(String storedKey, Bytes content, Invocation invocation) {
    if (!DocumentValidator.isDocument(storedKey)) {
      invocation.noteIgnored("--strict", "the key does not end in .yml, .yaml or .properties");
      return;
    }
    String problem = documentProblem(storedKey, content);
    if (!problem.isEmpty()) {
      throw UsageException.invalid(
          "put: the document was not stored because it does not parse: " + problem);
    }
  }

  private static String documentProblem(String storedKey, Bytes content) {
    return content.isText()
        ? DocumentValidator.parseError(storedKey, content.toString())
        : "it is not valid UTF-8";
  }

  /** Warns about likely mistakes. Each may be intentional, so the value is stored unchanged. */
  private void warnAboutLikelyMistakes(String storedKey, Bytes content, Invocation invocation) {
    PrintStream err = invocation.err();
    if (value == null && content.size() == 0 && !invocation.host().isStdinTerminal()) {
      suggestTwoArguments(err);
    }
    if (DocumentValidator.isDocument(storedKey)) {
      String problem = documentProblem(storedKey, content);
      if (!problem.isEmpty()) {
        err.println(
            "mooring: the document was stored, but does not parse: "
                + SafeText.message(problem)
                + " (use --strict to reject such documents)");
      }
    } else if (value == null && content.isText() && isOneLineWithNewline(content.toString())) {
      err.println(
          "mooring: the value was stored with its trailing newline; to omit it, pass the value as"
              + " an argument, or use printf instead of echo");
    }
  }

  private static boolean isOneLineWithNewline(String text) {
    return text.endsWith("\n") && text.indexOf('\n') == text.length() - 1;
  }

  /** Prints a hint for the mistake {@code put greeting=hello}. */
  private void suggestTwoArguments(PrintStream err) {
    String[] parts = key.split("=", 2);
    if (parts.length == 2 && !parts[0].isEmpty()) {
      err.printf(
          "mooring: the whole argument, including =, is used as the key;"
              + " pass the value separately: %s%n",
          Hints.command("put", parts[0], "VALUE"));
    }
  }

  private Bytes readValueFromStdin(Invocation invocation) {
    if (invocation.host().isStdinTerminal()) {
      suggestTwoArguments(invocation.err());
      invocation.err().println("Enter the value, then press Ctrl-D");
    }
    try {
      byte[] bytes = invocation.in().readNBytes(MAX_INPUT_MIB << 20);
      if (bytes.length == MAX_INPUT_MIB << 20) {
        throw UsageException.invalid(
            "put: the value must be smaller than " + MAX_INPUT_MIB + " MiB");
      }
      return Bytes.of(bytes);
    } catch (IOException e) {
      throw new StartupException("put: cannot read standard input: " + e.getMessage());
    }
  }

  /** Returns the ID in {@code --lease}, or 0 for none. */
  private long leaseIdOption() {
    return lease == null ? 0 : OptionValues.leaseId(lease);
  }

  private static JsonObject toJson(PutResult result, long leaseId) {
    JsonObject object = new JsonObject().put("revision", result.revision());
    if (leaseId != 0) {
      object.put("lease", Long.toHexString(leaseId));
    }
    result.previous().ifPresent(old -> object.put("previous", KeyPrinter.json(old)));
    return object;
  }

  private void print(PutResult result, long leaseId, PrintStream out) {
    out.println(ttl == null ? "OK" : "OK, with lease " + Long.toHexString(leaseId));
    result.previous().ifPresent(old -> KeyPrinter.printKeyAndValue(old, out));
  }
}
