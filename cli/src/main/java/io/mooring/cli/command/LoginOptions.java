package io.mooring.cli.command;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of etcdctl by which a client proves who it is. A mixin of picocli. */
public class LoginOptions extends TlsOptions {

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

  /** Asked for once, even if a command opens several connections. */
  private @Nullable String typedPassword;

  /** Like {@link #values}, and a terminal asks for a missing password. */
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
      // The user is not repeated: with a mistyped separator, it includes the password.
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
