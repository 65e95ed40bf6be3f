package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.config.CommandLineParser;
import io.mooring.config.NodeConfig;
import io.mooring.config.Settings;
import io.mooring.member.datadir.Engines;
import io.mooring.testing.JsonClient;
import io.mooring.testing.Tools;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Every HTTP route of a member, with each API disabled. */
@Tag("gate")
class HttpApiTest {

  /** The two routes without a path are the browser guard and the 404 page. */
  private static final String STATUS_PATHS =
      "* / /health /metrics /livez /livez/serializable_read /readyz /readyz/data_corruption"
          + " /readyz/serializable_read /readyz/linearizable_read /readyz/non_learner /version"
          + " /debug/vars *";

  private static final List<String> API_REQUESTS =
      List.of(
          "POST /v3/kv/range",
          "POST /diagnostics/usage",
          "POST /diagnostics/clients",
          "POST /diagnostics/quotas",
          "POST /diagnostics/watchers",
          "POST /diagnostics/lease-owners",
          "POST /diagnostics/leases",
          "POST /console/api/usage",
          "POST /catalogue/v1/register");

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "--enable-grpc-gateway=false --catalogue=false, ''",
    "--enable-grpc-gateway=false, /catalogue/v1/",
    "--console=false --catalogue=false, /v3/ /v3beta/ /diagnostics/"
  })
  void onlyTheStatusPagesAndTheEnabledApisHaveRoutes(String flags, String apiPaths) {
    List<String> enabled = apiPaths.isEmpty() ? List.of() : List.of(apiPaths.split(" "));
    int httpPort = Tools.freePort();
    int metricsPort = Tools.freePort();
    try (RunningMember member = start(flags, httpPort, metricsPort)) {
      assertThat(member.httpPaths())
          .containsExactlyInAnyOrderElementsOf(
              Stream.concat(Stream.of(STATUS_PATHS.split(" ")), enabled.stream()).toList());

      for (String request : API_REQUESTS) {
        assertThat(new JsonClient(httpPort).send(request, "{}").statusCode() != 404)
            .as(request)
            .isEqualTo(enabled.stream().anyMatch(path -> request.startsWith("POST " + path)));
        assertThat(new JsonClient(metricsPort).send(request, "{}").statusCode())
            .as(request)
            .isEqualTo(404);
      }
    }
  }

  private RunningMember start(String flags, int httpPort, int metricsPort) {
    List<String> args = new ArrayList<>(List.of(flags.split(" ")));
    args.addAll(
        List.of(
            "--data-dir=" + directory.resolve("data"),
            "--storage-engine=memory",
            "--listen-client-urls=http://127.0.0.1:0",
            "--advertise-client-urls=http://127.0.0.1:2379",
            "--listen-peer-urls=http://127.0.0.1:0",
            "--listen-client-http-urls=http://127.0.0.1:" + httpPort,
            "--listen-metrics-urls=http://127.0.0.1:" + metricsPort));
    Settings settings =
        Settings.resolve(CommandLineParser.parse(args.toArray(String[]::new)).flags(), Map.of());
    return RunningMember.start(
        NodeConfig.read(settings, Engines.find().names()), (where, cause) -> {});
  }
}
