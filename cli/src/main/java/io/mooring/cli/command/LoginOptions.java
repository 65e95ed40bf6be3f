package io.mooring.cli.command;

import io.mooring.config.ConfigException;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of etcdctl by which a client proves who it is. A mixin of picocli. */
public class LoginOptions extends TlsOptions {

  @Option(
      names = "--user",
      order = 101,
      paramLabel = "NAME[:PASSWORD]",
      description = "logs in as this user; a terminal asks for a missing password")
  private @Nullable String user;

  @Option(
      names = "--password",
      order = 102,
      paramLabel = "PASSWORD",
      description = "if --user has only the name")
  private @Nullable String password;

  /** Asked for once, even if a command opens several connections. */
  private @Nullable String typedPassword;

  /** Like {@link #values}, and a terminal asks for a missing password. */
  public final Map<String, String> valuesWithPassword(Invocation invocation) {
    Map<String, String> values = values(invocation.environment());
    String name = values.getOrDefault("user", "");
    if (!name.isEmpty() && !name.contains(":") && !values.containsKey("password")) {
      values.put("password", askPassword(invocation, name));
    }
    return values;
  }

  private String askPassword(Invocation invocation, String name) {
    if (typedPassword == null) {
      String rule = "must be name:password, or ETCDCTL_PASSWORD or --password must be set";
      typedPassword =
          invocation
              .host()
              .askPassword("Password of " + SafeText.of(name) + ": ")
              .orElseThrow(() -> ConfigException.rule("user", name, rule));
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
