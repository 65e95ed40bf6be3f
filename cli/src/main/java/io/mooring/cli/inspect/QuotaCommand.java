package io.mooring.cli.inspect;

import com.google.protobuf.ByteString;
import io.mooring.api.error.EtcdError;
import io.mooring.catalogue.Namespace;
import io.mooring.cli.command.ClientCommand;
import io.mooring.cli.command.DiagnosticsHttp;
import io.mooring.cli.command.Invocation;
import io.mooring.cli.command.MemberFormat;
import io.mooring.cli.command.Namespaces;
import io.mooring.cli.command.OptionValues;
import io.mooring.cli.command.SafeText;
import io.mooring.cli.command.TextTable;
import io.mooring.cli.command.UsageException;
import io.mooring.client.KeyValue;
import io.mooring.config.ValueParser;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.quota.QuotaLimits;
import io.mooring.quota.QuotaScope;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Optional;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code mooring quota} commands. */
@CommandLine.Command(
    name = "quota",
    description = {
      "Show the usage of namespace and prefix quotas, or change their limits.",
      "",
      "Without a subcommand, lists the quotas on your keys, fullest first."
    },
    subcommands = {QuotaCommand.SetQuota.class, QuotaCommand.DeleteQuota.class})
public final class QuotaCommand extends ClientCommand {

  @Override
  protected boolean printsTable() {
    return true;
  }

  @Override
  protected int run(RemoteCluster cluster, Invocation invocation) {
    JsonObject report =
        DiagnosticsHttp.call(cluster, invocation, "quotas", new JsonObject(), none -> {});
    for (Object each : report.getJsonArray("invalid")) {
      JsonObject invalid = (JsonObject) each;
      invocation.printError(
          SafeText.message(
              "ignoring the quota "
                  + invalid.getString("key")
                  + ": "
                  + invalid.getString("reason")));
    }
    List<JsonObject> quotas =
        report.getJsonArray("quotas").stream().map(JsonObject.class::cast).toList();
    if (isJsonOutput()) {
      quotas.forEach(quota -> invocation.out().println(SafeText.json(quota)));
    } else if (quotas.isEmpty()) {
      invocation.printError("no quotas on your keys; root can create one with mooring quota set");
    } else {
      TextTable table = new TextTable("QUOTA", "USED", "BYTES", "KEYS", "WRITES/S", "FAIR SHARE");
      quotas.forEach(quota -> table.add(row(quota)));
      invocation.out().print(table);
    }
    return 0;
  }

  private static List<String> row(JsonObject quota) {
    JsonObject share = quota.getJsonObject("share");
    return List.of(
        quota.getString("quota"),
        quota.getBoolean("measured")
            ? (long) (100 * quota.getDouble("fraction")) + "%"
            : "scanning",
        cell(quota.getJsonObject("bytes"), MemberFormat::scaledSize),
        cell(quota.getJsonObject("keys"), Long::toString),
        cell(quota.getJsonObject("writes"), Long::toString),
        share.getLong("limit") == 0 ? "-" : cell(share, MemberFormat::scaledSize));
  }

  private static String cell(JsonObject resource, LongFunction<String> format) {
    long limit = resource.getLong("limit");
    return format.apply(resource.getLong("used")) + (limit == 0 ? "" : " / " + format.apply(limit));
  }

  /** A command that changes one quota. */
  abstract static class Change extends ClientCommand {
    @Parameters(
        arity = "0..1",
        paramLabel = "PREFIX",
        description = "Key prefix that the quota applies to (default: the whole namespace)")
    private @Nullable String prefix;

    @Option(
        names = {"-n", "--namespace"},
        order = 9,
        paramLabel = "NAME",
        description = "Namespace that the quota applies to, or that contains PREFIX")
    private @Nullable String namespace;

    final QuotaScope scope() {
      String root = namespace == null ? "" : OptionValues.namespace(namespace).root();
      if (prefix == null) {
        if (namespace == null) {
          throw UsageException.invalid("specify a namespace with -n, or a key prefix");
        }
        return QuotaScope.ofNamespace(namespace);
      }
      if (!root.isEmpty() && !prefix.startsWith("/")) {
        throw UsageException.invalid("PREFIX", prefix, "must begin with a slash in a namespace");
      }
      try {
        return QuotaScope.ofPrefix(
            ByteString.copyFrom(OptionValues.bytes("PREFIX", root + prefix).toArray()));
      } catch (IllegalArgumentException e) {
        throw UsageException.invalid(String.valueOf(e.getMessage()));
      }
    }

    @Override
    protected final @Nullable String explain(EtcdError rejection, RemoteCluster cluster) {
      return rejection == EtcdError.PERMISSION_DENIED
          ? "permission denied: changing a quota requires the root role"
          : null;
    }
  }

  @CommandLine.Command(
      name = "set",
      description = {
        "Set limits for a namespace or key prefix.",
        "",
        "Limits that you omit stay unchanged, and the value none removes a limit. A limit below the"
            + " current usage deletes nothing. Prints nothing if the limits are already set."
      })
  static final class SetQuota extends Change {
    private static final String NONE = "none";

    @Option(
        names = "--bytes",
        order = 10,
        paramLabel = "SIZE",
        description = "Maximum size of the live keys and values, such as 100MiB")
    private @Nullable String bytes;

    @Option(names = "--keys", order = 11, paramLabel = "N", description = "Maximum number of keys")
    private @Nullable String keys;

    @Option(
        names = "--writes",
        order = 12,
        paramLabel = "N",
        description = "Maximum puts per second; each started KiB counts as one")
    private @Nullable String writes;

    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      QuotaScope scope = scope();
      if (scope.name().contains("*")) {
        throw UsageException.invalid("PREFIX", scope.name(), "is matched literally, so omit the *");
      }
      if (bytes == null && keys == null && writes == null) {
        throw UsageException.invalid("specify at least one of --bytes, --keys and --writes");
      }
      applyTo(QuotaLimits.NONE); // validates the options before connecting
      QuotaLimits previous = stored(cluster.client().blocking().get(scope.key()));
      QuotaLimits limits = applyTo(previous);
      if (limits.equals(QuotaLimits.NONE)) {
        throw UsageException.invalid("a quota needs at least one limit; use mooring quota delete");
      }
      Namespaces.warnIfUnknown(cluster, Namespace.ofKey(scope.prefix()), scope.key(), invocation);
      boolean changed = !limits.equals(previous);
      if (changed) {
        cluster.client().blocking().put(scope.key(), limits.toJson().encode());
      }
      if (changed || isJsonOutput()) {
        print(
            invocation,
            SafeText.message("set the quota of " + scope),
            JsonObject.of("quota", scope.toString())
                .mergeIn(limits.toJson())
                .put("changed", changed));
      }
      return 0;
    }

    private static QuotaLimits stored(Optional<KeyValue> found) {
      try {
        return found
            .map(stored -> QuotaLimits.parse(ByteString.copyFrom(stored.value().toArray())))
            .orElse(QuotaLimits.NONE);
      } catch (IllegalArgumentException e) {
        return QuotaLimits.NONE; // members ignore an invalid value too
      }
    }

    private QuotaLimits applyTo(QuotaLimits old) {
      return new QuotaLimits(
          bytes == null ? old.bytes() : size(bytes),
          keys == null ? old.keys() : count("keys", keys, QuotaLimits.MAX_SIZE),
          writes == null ? old.writes() : count("writes", writes, QuotaLimits.MAX_WRITES));
    }

    private static long size(String text) {
      if (text.equals(NONE)) {
        return 0;
      }
      Long size = ValueParser.bytes(text);
      if (size == null || size < 1 || size > QuotaLimits.MAX_SIZE) {
        throw UsageException.invalid(
            "bytes", text, "must be from 1 to 1024TiB, in bytes, KiB, MiB, GiB or TiB");
      }
      return size;
    }

    private static long count(String option, String text, long max) {
      return text.equals(NONE) ? 0 : OptionValues.number(option, text, 1, max);
    }
  }

  @CommandLine.Command(
      name = "delete",
      description = "Remove the quota of a namespace or key prefix.")
  static final class DeleteQuota extends Change {
    @Override
    protected int run(RemoteCluster cluster, Invocation invocation) {
      QuotaScope scope = scope();
      if (cluster.client().blocking().delete(scope.key()).deleted() == 0) {
        invocation.printError(SafeText.message(scope + " has no quota"));
        return NOT_FOUND;
      }
      print(
          invocation,
          SafeText.message("deleted the quota of " + scope),
          JsonObject.of("quota", scope.toString()));
      return 0;
    }
  }
}
