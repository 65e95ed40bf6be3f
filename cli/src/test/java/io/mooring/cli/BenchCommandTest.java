package io.mooring.cli;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BenchCommandTest {

  @ParameterizedTest
  @CsvSource({
    "--cacert, ETCDCTL_CACERT, /none, is not a readable file",
    "--certs-dir, ETCDCTL_CERTS_DIR, /none, has no readable client-ca.crt",
    "--user, ETCDCTL_USER, root, --user has no password",
    "--cert, ETCDCTL_CERT, pom.xml, --cert and --key must be used together",
  })
  void theLoginHasTheOptionsAndVariablesOfAllCommands(
      String option, String variable, String value, String refusal) {
    // Without a valid load, nothing connects even if the login passes.
    String command = "bench no-such-load --endpoints https://127.0.0.1:1";
    assertThatThrownBy(() -> new Terminal().run(command, option, value))
        .hasMessageContaining(refusal);
    assertThatThrownBy(() -> new Terminal().environment(Map.of(variable, value)).run(command))
        .hasMessageContaining(refusal);
  }
}
