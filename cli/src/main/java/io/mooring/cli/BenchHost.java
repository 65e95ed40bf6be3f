package io.mooring.cli;

import io.mooring.api.mvccpb.KeyValue;
import io.mooring.backup.BackupKeys;
import io.mooring.base.Version;
import io.mooring.cli.cert.CertCommand;
import io.mooring.cli.command.MemberHttp;
import io.mooring.cli.plugin.Plugins;
import io.mooring.cli.process.ProgramInfo;
import io.mooring.config.GoDuration;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.loadclient.Endpoint;
import io.mooring.loadclient.GrpcConnector.Credentials;
import io.mooring.member.bootstrap.RemoteCluster;
import io.mooring.member.datadir.Engines;
import io.mooring.net.tls.ClientTls;
import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Gives {@code mooring bench} access to this program's engines, readers and parsers. */
final class BenchHost implements io.mooring.bench.options.HostApplication {

  private static final int BACKUP_HEAP_DIVISOR = 3;
  private static final Duration METRICS_TIMEOUT = Duration.ofSeconds(10);

  @Override
  public String version() {
    return Version.MOORING;
  }

  @Override
  public String commit() {
    return ProgramInfo.commit();
  }

  @Override
  public List<String> command() {
    return ProgramInfo.javaCommand();
  }

  @Override
  public List<String> engines() {
    return List.copyOf(ProgramInfo.engineNames());
  }

  @Override
  public Map<String, String> engineSettings(String engine, List<String> options) {
    Engines engines = Plugins.engines();
    Settings settings =
        Settings.resolve(Map.of("engine-option", String.join("\n", options)), Map.of());
    return engines.configure(engine, NodeConfig.read(settings, engines.names())).options();
  }

  @Override
  public @Nullable Duration parseDuration(String text) {
    Long nanos = GoDuration.parse(text);
    return nanos == null ? null : Duration.ofNanos(nanos);
  }

  @Override
  public void readBackup(Path file, Consumer<KeyValue> each) throws IOException {
    try {
      BackupKeys.forEach(file, Runtime.getRuntime().maxMemory() / BACKUP_HEAP_DIVISOR, each);
    } catch (IOException e) {
      // Strip the part of etcd's missing-hash error that names a restore-only option.
      throw new IOException(
          String.valueOf(e.getMessage()).replaceFirst(".*--skip-hash-check=false: ", ""), e);
    }
  }

  @Override
  public Path makeCertificates(Path directory) {
    return CertCommand.createForLoopback(directory);
  }

  @Override
  public String readPage(Endpoint server, String path, Credentials credentials) throws IOException {
    Map<String, String> options = new HashMap<>(Map.of("endpoints", server.toString()));
    if (server.tls()) {
      putFile(options, "cacert", credentials.trusted());
      putFile(options, "cert", credentials.certificate());
      putFile(options, "key", credentials.key());
      options.put(ClientTls.SKIP_VERIFY, String.valueOf(!credentials.verifies()));
    }
    try (RemoteCluster cluster = new RemoteCluster(options, METRICS_TIMEOUT)) {
      MemberHttp.Response page = MemberHttp.get(server + path, cluster.tls(), METRICS_TIMEOUT);
      if (!page.isOk()) {
        throw new IOException(
            "%s returned HTTP %s; use a client URL or one from --listen-metrics-urls"
                .formatted(path, page.status()));
      }
      return page.text();
    } catch (UnknownHostException e) {
      throw new IOException("no such host", e);
    }
  }

  private static void putFile(Map<String, String> options, String name, @Nullable Path file) {
    if (file != null) {
      options.put(name, file.toString());
    }
  }
}
