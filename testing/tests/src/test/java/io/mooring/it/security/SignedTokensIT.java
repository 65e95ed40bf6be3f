package io.mooring.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.mooring.api.error.EtcdError;
import io.mooring.auth.KeyFiles;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.TestNode;
import io.mooring.testing.Users;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Mooring and a real etcd with the same key accept the tokens of each other. */
@Tag("gate")
class SignedTokensIT {

  @ParameterizedTest
  @ValueSource(strings = {"RS256", "ES384", "HS256"})
  void tokensAreExchangeable(String algorithm, @TempDir Path directory) throws Exception {
    KeyFiles files = new KeyFiles(directory);
    String signing =
        "--auth-token=jwt,sign-method=" + algorithm + ",priv-key=" + files.privateKey(algorithm);
    try (ServerProcess etcd = ServerProcess.etcd(directory.resolve("etcd"), signing);
        TestNode mooring = TestNode.start(directory.resolve("mooring"), "memory", signing)) {
      String theirs = enable(etcd.clientPort());
      String ours = enable(mooring.clientPort());
      for (int port : new int[] {etcd.clientPort(), mooring.clientPort()}) {
        assertThat(Users.read(port, theirs).isOk()).isTrue();
        assertThat(Users.read(port, ours).isOk()).isTrue();
        Status refused = Users.read(port, ours.substring(0, ours.length() - 9));
        assertThat(refused.getCode()).isEqualTo(Status.Code.UNAUTHENTICATED);
        assertThat(refused.getDescription()).isEqualTo(EtcdError.INVALID_TOKEN.text());
      }
    }
  }

  private static String enable(int port) {
    try (RawClient client = new RawClient(port)) {
      Users.enable(client, "secret");
      return Users.logIn(client, "root", "secret");
    }
  }
}
