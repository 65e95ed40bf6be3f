package io.mooring.cli.auth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.client.MooringClient;
import io.mooring.testing.TestNode;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands user, role and auth, against one member. */
@Tag("gate")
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
        .hasMessageContaining("do not match");
    terminal().typing("s:1", "s:1").output("user add root");
    terminal().input("p ä\r\nrest".getBytes(UTF_8)).output("user add ann");
    run("role add pay");
    run("role grant-permission pay --prefix readwrite /pay/");
    run("user grant-role ann pay");
    run("auth enable");

    for (String line :
        List.of("put /pay/a 1", "auth who-can a", "auth namespace a", "defrag --cluster")) {
      assertRefused(line, "authentication is enabled, so pass credentials with --user");
    }
    assertRefused("user passwd ann:Sesame --user root:s:1", "pass only the name");
    assertRefused("put /pay/a 1 --user ann", "ETCDCTL_PASSWORD");
    terminal().typing("p ä").output("put /pay/a 1 --user ann");
    terminal().typing("s:1", "new", "new").output("user passwd ann --user root");
    assertRefused(
        "put /other 1 --user ann:new",
        "etcdserver: permission denied for user \"ann\" on key \"/other\"");
    assertRefused("user list --user ann:new", "the root role, which user ann does not have");
    assertRefused("user delete root --user root:s:1", "must exist");
    assertThat(run("auth status --user root:s:1")).isEqualTo("authentication is enabled\n");
    run("auth disable --user root:s:1");
    assertThat(run("user get root --detail")).contains("readwrite on all keys");
  }

  @Test
  void aServiceRoleCoversItsOwnKeysAndItsCalleesAndIsReplacedByTheNextRun() {
    run("user add pay:pw");
    assertThat(run("auth service pay --calls orders,test/stock --calls pay --grant pay"))
        .contains(
            "role service:pay created",
            "readwrite on prefix /services/pay/\n",
            "readwrite on prefix /locks/pay/\n",
            "read on prefix /services/orders/\n",
            "read on prefix /namespaces/test/services/stock/\n",
            "read on prefix /config/application/\n",
            "read on prefix /config/pay,\n");
    run("role grant-permission service:pay readwrite /config/pay/ --prefix");
    run("role grant-permission service:pay read x --from-key");

    assertThat(run("auth service pay --calls orders"))
        .contains("granted read on prefix /config/pay/\n", "permission on all keys from x\n")
        .doesNotContain("orders");
    assertThat(run("role get service:pay"))
        .contains("read on prefix /services/orders/\n", "read on prefix /config/pay/\n")
        .doesNotContain("stock", "all keys");
    assertThat(run("user get pay")).contains("service:pay");

    run("auth service pay -n test --calls orders,default/stock");
    assertThat(run("role get service:test/pay").lines().skip(1))
        .contains("  read on prefix /namespaces/test/services/orders/")
        .filteredOn(line -> !line.contains(" /namespaces/test/"))
        .hasSize(3)
        .allMatch(line -> line.startsWith("  read on") && line.endsWith("/stock/"));
    assertThat(run("role list").lines()).containsExactly("service:pay", "service:test/pay");
  }

  @Test
  void everyRunWarnsAboutANamespaceOrCalleeThatDoesNotExist() {
    run("auth service ledger -n pay");
    run("put -n pay /services/bank/1 {}");
    for (int again = 0; again < 2; again++) {
      Terminal script = terminal();
      script.output("auth service api -n pay --calls api,ledger,bank,ledgr,shop/a,shop/b");
      script.output("auth service api -n paay --calls pay/ledger");
      script.output("quota set -n paj --keys 1");
      script.output("quota set -n pay /jobs/ --keys 1");
      assertThat(script.err().lines().map(line -> line.replaceFirst(" Available.*", "")))
          .containsExactly(
              "mooring: warning: service ledgr has no role or instance in namespace pay; did you"
                  + " mean ledger?",
              "mooring: warning: namespace shop does not exist; available: "
                  + (again == 0 ? "pay" : "paay, pay"),
              "mooring: warning: namespace paay does not exist; did you mean pay?",
              "mooring: warning: namespace paj does not exist; did you mean pay?");
    }
    assertThat(run("quota set -n paj --keys 1 -w json")).contains("\"changed\":false");
    assertThat(run("auth namespace pay -w json")).contains("\"changed\":true", "permissions");
  }

  @Test
  void aRerunNeitherChangesNorIgnoresAPassword() {
    run("user add root:pw --if-not-exists");
    run("user add cert --no-password --if-not-exists");
    Terminal unchecked = terminal();
    assertThat(unchecked.output("user add root:other --if-not-exists")).isEmpty();
    assertThat(unchecked.err()).contains("password is unchanged, and cannot be checked");
    run("auth enable");

    String add = "user add --if-not-exists --user root:pw ";
    Terminal script = terminal();
    assertThat(script.output(add + "root:pw") + script.output(add + "cert --no-password"))
        .isEmpty();
    assertThat(script.err()).isEmpty();
    assertRefused(add + "root:other", "with a different password", "mooring user passwd root");
    assertRefused(add + "root --no-password", "exists with a password");
    assertRefused(add + "cert:pw", "exists without a password");
    assertRefused("user add root:pw --user root:pw", "already exists");
  }

  @Test
  void anInvalidServiceRoleChangesNothing() {
    for (String arguments :
        List.of("a/b", "pay,eu", "pay --calls a,,b", "pay --calls a/b/c", "pay --calls a*")) {
      assertRefused("auth service " + arguments, "must be a service name");
    }
    for (String host :
        List.of("a.service.test.ns.mooring", "a.service.test.NS.mooring.", "b,a.ns.mooring")) {
      assertRefused("auth service pay --calls " + host, "NAMESPACE/NAME, not the host name");
    }
    assertRefused("auth service pay --calls Test/a", "namespace", "lowercase");
    assertRefused("auth service pay -n Test", "namespace", "lowercase");
    assertRefused("auth service pay --grant nobody", "user nobody does not exist");
    assertRefused("auth namespace pay --grant nobody", "user nobody does not exist");
    assertThat(run("role list")).isEmpty();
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
            user it's has roles: pay
            role pay has:
              read on key "a\\x1b"
              write on keys from b up to but excluding d
              readwrite on prefix e/
              read on all keys from x
            """);

    assertRefused("user add it's:other", "mooring user passwd 'it'\\''s'");
    assertRefused("user get its", "did you mean it's?");
    assertRefused("user grant-role it's pai", "did you mean pay?", "mooring role add pai");
    assertRefused("role revoke-permission pay e/", "readwrite on prefix e/");
    run("role revoke-permission pay e/ --prefix");
    assertThat(run("role get pay -w json")).contains("\"key\":\"b\"").doesNotContain("e/");
    run("user revoke-role it's pay");
    assertRefused("user revoke-role it's pay", "does not have role pay");
    run("role delete pay");
    run("user delete it's");
    assertThat(run("role list") + run("user list")).isEqualTo("cert:only\n");
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void aByteOrderMarkIsNoPartOfAPassword(Charset encoding) {
    String password = "p\u010a"; // one of its bytes in UTF-16 is that of a newline
    terminal().input(("\ufeff" + password + "\r\nrest").getBytes(encoding)).output("user add root");
    // What a shell makes of "$(cat FILE)".
    String substituted = "\ufeff" + password + "\r";
    terminal().output("user add ann --new-user-password", substituted);
    assertThatThrownBy(() -> terminal().input("\ufeff".getBytes(encoding)).run("user add bob"))
        .hasMessageContaining("the password is empty");
    run("auth enable");

    terminal().output("user get ann --user ann --password", password);
    terminal().output("user list --user root --password", password);
    terminal().output("user list --user root --password", substituted);
    assertRefused("user list --user root --password \ufeffwrong", "password");
  }

  @Test
  void aPasswordThatIsStoredWithAByteOrderMarkStillLogsIn() {
    try (MooringClient client =
        MooringClient.builder().endpoints("127.0.0.1:" + node.clientPort()).build()) {
      client.auth().addUser("root", "\ufeffold").join();
    }
    run("auth enable");
    assertThat(run("user list --user root --password \ufeffold")).isEqualTo("root\n");
    assertRefused("user list --user root --password old", "password");
  }
}
