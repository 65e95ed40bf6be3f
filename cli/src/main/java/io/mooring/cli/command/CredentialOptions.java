package io.mooring.cli.command;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A picocli mixin with etcdctl's options for client credentials. */
public class CredentialOptions extends TlsOptions {

  @Option(
      names = "--user",
      order = 101,
      paramLabel = "NAME[:PASSWORD]",
      description = "User to authenticate as; prompts for the password if it is omitted")
  private @Nullable String user;

  @Option(
      names = "--password",
      order = 102,
      paramLabel = "PASSWORD",
      description = "Password, if --user contains only the name")
  private @Nullable String password;

  /** Cached so that a command that opens several connections prompts only once. */
  private @Nullable String typedPassword;

  /** Like {@link #values}, but prompts on the terminal for a missing password. */
  public final Map<String, String> valuesWithPassword(Invocation invocation) {
    Map<String, String> values = values(invocation.environment());
    String name = values.getOrDefault("user", "");
    if (!name.isEmpty() && !name.contains(":") && !values.containsKey("password")) {
      values.put("password", askPassword(invocation));
    }
    return values;
  }

  private String askPassword(Invocation invocation) {
    if (typedPassword == null) {
      // Don't echo the user name: it includes the password if the separator was mistyped.
      String error = "--user has no password: use NAME:PASSWORD, ETCDCTL_PASSWORD or --password";
      typedPassword =
          invocation
              .host()
              .askPassword("Password: ")
              .orElseThrow(() -> UsageException.invalid(error));
    }
    return typedPassword;
  }

  final boolean hasPasswordFlag() {
    return password != null;
  }

  @Override
  public Map<String, String> values(Map<String, String> environment) {
    Map<String, String> values = super.values(environment);
    put(values, "user", user, environment);
    put(values, "password", password, environment);
    return values;
  }
}
