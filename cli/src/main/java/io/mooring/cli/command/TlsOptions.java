package io.mooring.cli.command;

import io.mooring.net.tls.ClientTls;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of etcdctl for TLS, each with its environment variable. A mixin of picocli. */
public class TlsOptions {

  @Option(
      names = "--cacert",
      order = 110,
      paramLabel = "FILE",
      description = "CA of the server's certificate")
  private @Nullable String cacert;

  @Option(
      names = "--cert",
      order = 111,
      paramLabel = "FILE",
      description = "certificate of this client")
  private @Nullable String cert;

  @Option(names = "--key", order = 112, paramLabel = "FILE", description = "its key")
  private @Nullable String key;

  @Option(
      names = "--" + ClientTls.SKIP_VERIFY,
      order = 113,
      description = "accepts any certificate, such as that of --auto-tls")
  private @Nullable Boolean skipVerify;

  /** Returns the values by the names of the options. A flag wins over its variable. */
  public Map<String, String> values(Map<String, String> environment) {
    Map<String, String> values = new HashMap<>();
    put(values, "cacert", cacert, environment);
    put(values, "cert", cert, environment);
    put(values, "key", key, environment);
    put(values, ClientTls.SKIP_VERIFY, skipVerify, environment);
    values.computeIfPresent(
        ClientTls.SKIP_VERIFY, (name, text) -> String.valueOf(Values.isOn(name, text)));
    return values;
  }

  static void put(
      Map<String, String> values,
      String name,
      @Nullable Object flag,
      Map<String, String> environment) {
    String variable = "ETCDCTL_" + name.toUpperCase(Locale.ROOT).replace('-', '_');
    String set = environment.getOrDefault(variable, "");
    if (flag != null || !set.isEmpty()) {
      values.put(name, flag == null ? set : flag.toString());
    }
  }
}
