package io.mooring.cli.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands user, role and auth, against one member. */
class UserCommandsTest {

  private TestNode node;

  @BeforeEach
  void start(@TempDir Path directory) {
    node = TestNode.start(directory, "memory", "--bcrypt-cost=4");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private Terminal terminal() {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", "127.0.0.1:" + node.clientPort()));
  }

  private String run(String line) {
    return terminal().output(line);
  }

  private void assertRefused(String line, String... parts) {
    assertThatThrownBy(() -> terminal().run(line)).hasMessageContainingAll(parts);
  }

  @Test
  void authenticationIsSetUpWithoutAPasswordInAnyArgument() {
    assertRefused("auth enable", "mooring user add root");
    assertThatThrownBy(() -> terminal().typing("a", "b").run("user add root"))
        .hasMessageContaining("differ");
    terminal().typing("s:1", "s:1").output("user add root");
    terminal().input("p ä\r\nrest".getBytes(UTF_8)).output("user add ann");
    run("role add pay");
    run("role grant-permission pay --prefix readwrite /pay/");
    run("user grant-role ann pay");
    run("auth enable");

    assertRefused("put /pay/a 1", "give --user");
    assertRefused("put /pay/a 1 --user ann", "ETCDCTL_PASSWORD");
    terminal().typing("p ä").output("put /pay/a 1 --user ann");
    terminal().typing("s:1", "new", "new").output("user passwd ann --user root");
    assertRefused("put /other 1 --user ann:new", "permission denied");
    assertRefused("user list --user ann:new", "the role root");
    assertRefused("user delete root --user root:s:1", "must exist");
    assertThat(run("auth status --user root:s:1")).isEqualTo("authentication is on\n");
    run("auth disable --user root:s:1");
    assertThat(run("user get root --detail")).contains("readwrite on all keys");
  }

  @Test
  void permissionsAreShownAsTheyWereGrantedAndMistakesNameWhatExists() {
    run("user add it's:pw");
    run("user add cert:only --no-password");
    run("role add pay");
    run("role grant-permission pay read a\u001b");
    run("role grant-permission pay write b d");
    run("role grant-permission pay readwrite e/ --prefix");
    run("role grant-permission pay read x --from-key");
    run("user grant-role it's pay");
    assertThat(run("user get it's --detail"))
        .isEqualTo(
            """
            the user it's has the roles pay
            the role pay has:
              read on the key "a\\x1b"
              write on the keys from b to before d
              readwrite on the prefix e/
              read on all keys from x
            """);

    assertRefused("user add it's:other", "mooring user passwd 'it'\\''s'");
    assertRefused("user get its", "did you mean it's?");
    assertRefused("user grant-role it's pai", "did you mean pay?", "mooring role add pai");
    assertRefused("role revoke-permission pay e/", "readwrite on the prefix e/");
    run("role revoke-permission pay e/ --prefix");
    assertThat(run("role get pay -w json")).contains("\"key\":\"b\"").doesNotContain("e/");
    run("user revoke-role it's pay");
    assertRefused("user revoke-role it's pay", "does not have the role pay");
    run("role delete pay");
    run("user delete it's");
    assertThat(run("role list") + run("user list")).isEqualTo("cert:only\n");
  }
}
