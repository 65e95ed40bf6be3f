package io.mooring.cli.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Empty;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.mooring.api.internalpb.AuthCommand;
import io.mooring.base.StartupException;
import io.mooring.cli.Terminal;
import io.mooring.cli.command.UsageException;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command {@code mooring auth who-can}, against a member in this process. */
@Tag("gate")
class WhoCanTest {

  @TempDir Path directory;

  private static String run(int port, String... words) {
    return new Terminal()
        .environment(Map.of("ETCDCTL_USER", "root:p"))
        .output("auth who-can --endpoints 127.0.0.1:" + port, words);
  }

  /** Sends a request that is written as a part of {@link AuthCommand}, whose parts are requests. */
  private static void send(RawClient client, String method, String command) throws Exception {
    AuthCommand.Builder parsed = AuthCommand.newBuilder();
    TextFormat.merge(command, parsed);
    Message request = (Message) parsed.getAllFields().values().iterator().next();
    assertThat(client.call("etcdserverpb.Auth/" + method, request, Empty.getDefaultInstance()).ok())
        .as(command)
        .isTrue();
  }

  @Test
  void listsTheUsersOfAKey() throws Exception {
    try (TestNode node = TestNode.start(directory, "memory", "--bcrypt-cost=4");
        RawClient client = new RawClient(node.clientPort())) {
      for (String user : List.of("root", "ann", "bob")) {
        send(client, "UserAdd", "user_add { name: '" + user + "' password: 'p' }");
      }
      send(client, "RoleAdd", "role_add { name: 'r' }");
      send(
          client,
          "RoleGrantPermission",
          "role_grant_permission { name: 'r' perm { key: 'a' range_end: 'c' } }");
      send(client, "UserGrantRole", "user_grant_role { user: 'root' role: 'root' }");
      send(client, "UserGrantRole", "user_grant_role { user: 'ann' role: 'r' }");
      send(client, "AuthEnable", "enable { }");
      String everyone = "ann                  read\nroot                 read, write\n";
      String onlyRoot = "root                 read, write\n";
      assertThat(run(node.clientPort(), "b")).isEqualTo(everyone);
      assertThat(run(node.clientPort(), "a", "c")).isEqualTo(everyone);
      assertThat(run(node.clientPort(), "--prefix", "b")).isEqualTo(everyone);
      assertThat(run(node.clientPort(), "--from-key", "b")).isEqualTo(onlyRoot);
      assertThat(run(node.clientPort(), "c")).isEqualTo(onlyRoot);
      assertThatThrownBy(() -> run(node.clientPort(), "--user", "root:x", "a"))
          .isInstanceOf(StartupException.class)
          .hasMessageContaining("invalid user ID or password");
    }
  }

  @Test
  void wrongArgumentsAreNamed() {
    assertThatThrownBy(() -> run(1)).isInstanceOf(UsageException.class);
    assertThatThrownBy(() -> run(1, "a", "--frm"))
        .isInstanceOf(UsageException.class)
        .hasMessageContaining("--frm");
    assertThatThrownBy(() -> run(1, "a", "b", "--prefix")).isInstanceOf(UsageException.class);
  }
}
