package io.mooring.cli.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.cli.Terminal;
import io.mooring.client.Get;
import io.mooring.client.MooringClient;
import io.mooring.client.Op;
import io.mooring.client.Put;
import io.mooring.client.Txn;
import io.mooring.testing.TestCluster;
import io.mooring.testing.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Offboards the team shop, which shares a cluster with the team shop2. */
@Tag("gate")
class NamespaceCommandTest {

  private static final Duration TTL = Duration.ofHours(1);

  @TempDir Path directory;
  private TestNode node;

  private void start(String... flags) {
    node = TestNode.start(directory, "memory", flags);
    run(
        "user add root:pw",
        "user add ann:pw",
        "auth namespace shop --grant ann",
        "auth namespace shop2",
        "auth enable");
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void itRemovesATeamAndNothingOfAnother() {
    start("--bcrypt-cost=4");
    run(
        "user add cart:pw",
        "user add both:pw",
        "user add ci:pw",
        "user add idle:pw",
        "auth service cart -n shop --grant cart --grant both",
        "auth service cart -n shop2 --calls shop/cart --grant both",
        "auth service shop",
        "role add deploy",
        "role grant-permission deploy write /namespaces/shop/config/ --prefix",
        "user grant-role ci deploy",
        "role add audit",
        "role grant-permission audit read /namespaces/shop/ --prefix",
        "role add platform",
        "role grant-permission platform readwrite /namespaces/shop/x --from-key",
        "quota set -n shop --keys 10",
        "quota set -n shop /jobs/ --keys 10",
        "quota set -n shop2 /jobs/ --keys 10",
        "put /namespaces/shop 1",
        "put /namespaces/shop-eu/a 1",
        "put -n shop /config/a 1 --user ci:pw",
        "put -n shop /services/cart/1 {} --ttl 1h --user cart:pw",
        "lease grant 1h --user cart:pw");
    String othersLease = grant("both");
    String sharedLease = grant("both");
    run(
        "put -n shop /services/cart/2 {} --user both:pw --lease " + sharedLease,
        "put -n shop2 /services/cart/2 {} --user both:pw --lease " + sharedLease);
    assertThat(root().output("top --sort leases").replaceAll(" +", " "))
        .isEqualTo("USER LEASES\nboth 2\ncart 2\n");

    Terminal person = root().typing().input("shop\n".getBytes(UTF_8));
    assertThat(person.output("namespace delete shop"))
        .isEqualTo(
            """
            Deleting namespace shop removes:
              keys: 3
              leases: 2
              quotas: namespace shop, prefix /namespaces/shop/jobs/
              roles: deploy, namespace:shop, service:shop/cart
              users: ann, cart, ci
            It keeps:
              leases that have keys elsewhere: 1
              users who have other roles: both
              other roles that can read it: audit, service:shop2/cart
            namespace shop deleted
            """);
    assertThat(person.err()).contains("will register again: platform\n");

    assertThat(lines("user list")).containsExactly("both", "idle", "root");
    assertThat(lines("role list"))
        .containsExactly(
            "audit", "namespace:shop2", "platform", "service:shop", "service:shop2/cart");
    assertThat(lines("lease list")).containsExactlyInAnyOrder(othersLease, sharedLease);
    assertThat(lines("get / --prefix --keys-only"))
        .containsExactly(
            "/mooring/quotas/prefixes//namespaces/shop2/jobs/",
            "/namespaces/shop",
            "/namespaces/shop-eu/a",
            "/namespaces/shop2/services/cart/2");
    assertThatThrownBy(() -> run("put -n shop /services/cart/2 {} --user both:pw"))
        .hasMessageContaining("permission denied");

    Terminal again = root();
    assertThat(again.output("namespace delete shop --confirm shop")).isEmpty();
    assertThat(again.err()).startsWith("mooring: no such namespace: shop; did you mean shop2?");
    assertThat(again.run("namespace delete shop")).isEqualTo(3);
  }

  @Test
  void itDeletesNothingWithoutConfirmation() {
    start("--bcrypt-cost=4", "--enable-grpc-gateway=false");
    Terminal script = root().input("shop\n".getBytes(UTF_8));
    assertThatThrownBy(() -> script.run("namespace delete shop"))
        .hasMessageEndingWith("add --confirm shop");
    assertThat(script.out()).contains("users: ann");
    assertThat(script.err()).contains("left to expire", "--enable-grpc-gateway");
    for (String answer : List.of("", "y\n", "shop2\n")) {
      Terminal person = root().typing().input(answer.getBytes(UTF_8));
      assertThatThrownBy(() -> person.run("namespace delete shop"))
          .hasMessageStartingWith("nothing was deleted");
    }
    Map.of(
            "shop --confirm shop2", "must be the namespace's name",
            "default --confirm default", "cannot be deleted",
            "shop/ --confirm shop/", "lowercase",
            "shop --confirm shop --user ann:pw", "requires the root role")
        .forEach((arguments, message) ->
            assertThatThrownBy(() -> run("namespace delete " + arguments))
                .hasMessageContaining(message));
    assertThat(lines("user list")).containsExactly("ann", "root");
  }

  /** The leases and the keys each take more than one page. */
  @Test
  void aSecondRunFinishesAnInterruptedDeletion() throws InterruptedException {
    start("--bcrypt-cost=4");
    try (MooringClient ann = connect("ann");
        MooringClient root = connect("root")) {
      Batches.call(IntStream.range(0, 2_100).boxed().toList(), _ -> ann.leases().grant(TTL));
      for (int service = 0; service < 42; service++) {
        String prefix = "/namespaces/shop/jobs/" + service + "/";
        long lease = root.leases().grant(TTL).join().id();
        root.blocking()
            .execute(
                Txn.of(
                    IntStream.range(0, 100)
                        .mapToObj(i ->
                            i == 0 ? Put.of(prefix, "").withLease(lease) : Put.of(prefix + i, ""))
                        .toArray(Op<?>[]::new)));
      }
      Terminal first = root();
      Thread command =
          Thread.ofPlatform()
              .start(new FutureTask<>(() -> first.run("namespace delete shop --confirm shop")));
      TestCluster.until(() -> !root.auth().users().join().contains("ann"));
      command.interrupt();
      command.join();
      assertThat(first.out()).contains("keys: 4200\n", "leases: 2142\n");

      run("namespace delete shop --confirm shop");
      assertThat(root.leases().list().join()).isEmpty();
      assertThat(root.blocking().execute(Get.prefix("/").countOnly()).count()).isZero();
      assertThat(root.auth().roles().join()).containsExactly("namespace:shop2");
    }
  }

  private MooringClient connect(String user) {
    return MooringClient.builder().endpoints(endpoint()).user(user, "pw").build();
  }

  private String endpoint() {
    return "127.0.0.1:" + node.clientPort();
  }

  private Terminal root() {
    return new Terminal()
        .environment(Map.of("ETCDCTL_ENDPOINTS", endpoint(), "ETCDCTL_USER", "root:pw"));
  }

  private void run(String... commands) {
    for (String command : commands) {
      root().output(command);
    }
  }

  private List<String> lines(String command) {
    return root().output(command).lines().filter(line -> !line.isEmpty()).toList();
  }

  private String grant(String user) {
    return root().output("lease grant 1h --user " + user + ":pw").split(" ", -1)[1];
  }
}
