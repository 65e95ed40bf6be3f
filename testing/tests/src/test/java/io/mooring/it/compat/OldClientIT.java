package io.mooring.it.compat;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.client.BlockingClient;
import io.mooring.client.Codec;
import io.mooring.client.Hold;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Registration;
import io.mooring.client.ServiceInstance;
import io.mooring.it.Release;
import io.mooring.it.ServerProcess;
import io.mooring.testing.RawClient;
import io.mooring.testing.Tools;
import io.mooring.testing.Users;
import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client of 0.3.0, which applications on older JVMs keep, works with this build. */
@Tag("releases")
class OldClientIT {

  private static final String PASSWORD = "secret";
  private static final long LIMIT_SECONDS = 120;

  @TempDir Path temp;

  /** Runs with the release's jar on its class path, so it may use only that release's API. */
  public static final class Application {
    public static void main(String[] endpoints) throws InterruptedException {
      try (MooringClient client =
          MooringClient.builder().endpoints(endpoints).user("root", PASSWORD).build()) {
        BlockingClient store = client.blocking();
        store.executeOnce(Put.of("/account", 1L, Codec.LONG));
        try (Hold hold = store.acquire(client.lock("/locks/account"))) {
          long balance = store.get("/account", Codec.LONG).orElseThrow();
          store.execute(hold, Put.of("/account", balance + 1, Codec.LONG));
        }
        System.out.println("balance: " + store.get("/account", Codec.LONG).orElseThrow());

        CountDownLatch discovered = new CountDownLatch(1);
        var _ =
            store.discover(
                "pay",
                instances -> {
                  if (!instances.isEmpty()) {
                    discovered.countDown();
                  }
                });
        Registration _ = store.register(ServiceInstance.builder("pay", "grpc://pay:9000").build());
        discovered.await();
        System.out.println("services: " + store.services());
        System.out.println("members: " + client.cluster().members().join().size());
      }
    }
  }

  @Test
  void itAuthenticatesWritesLocksRegistersAndDiscovers() throws URISyntaxException {
    Path tests =
        Path.of(Application.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    String classPath = Release.READ_REPLICAS.jar() + File.pathSeparator + tests;
    int port = Tools.freePort();
    try (ServerProcess server = ServerProcess.mooring(temp.resolve("data"), port);
        RawClient client = new RawClient(server.clientPort())) {
      Users.enable(client, PASSWORD);
      List<String> command = new ArrayList<>(ServerProcess.jvm());
      command.addAll(
          List.of("-cp", classPath, Application.class.getName(), ServerProcess.url(port)));
      try (ServerProcess application = ServerProcess.run(command, Map.of(), 0)) {
        assertThat(application.awaitEnd(LIMIT_SECONDS)).as(application.output()).isZero();
        assertThat(application.output()).contains("balance: 2", "services: [pay]", "members: 1");
      }
    }
  }
}
