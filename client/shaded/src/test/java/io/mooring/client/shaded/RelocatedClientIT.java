package io.mooring.client.shaded;

import static io.mooring.client.BlockingClient.await;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.StringValue;
import io.mooring.client.Bytes;
import io.mooring.client.MooringClient;
import io.mooring.client.Put;
import io.mooring.client.Tls;
import io.mooring.client.Watch;
import io.mooring.client.WatchUpdate;
import io.mooring.testkit.ClientCertificates;
import io.mooring.testkit.MooringCluster;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Vertx;
import java.io.File;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the relocated jar beside Vert.x 4, Netty 4.1 and protobuf 3, which the pom provides. */
@Tag("gate")
class RelocatedClientIT {

  @Test
  void worksBesideOlderLibraries() throws Exception {
    assertThat(jarOf(Vertx.class).getName()).startsWith("vertx-core-4.");
    assertThat(jarOf(ByteBuf.class).getName()).startsWith("netty-buffer-4.1.");
    assertThat(jarOf(StringValue.class).getName()).startsWith("protobuf-java-3.");

    Vertx vertx = Vertx.vertx();
    try (MooringCluster cluster = MooringCluster.builder().mutualTls().start();
        MooringClient client = connect(cluster)) {
      CompletableFuture<WatchUpdate> seen = new CompletableFuture<>();
      await(client.watch(Watch.key("/message"), seen::complete).ready());
      Bytes message = Bytes.of(StringValue.of("hello").toByteArray());
      vertx.runOnContext(nothing -> {
        var _ = client.executeOnce(Put.of(Bytes.of("/message"), message));
      });

      Bytes stored = seen.get(60, TimeUnit.SECONDS).events().get(0).keyValue().value();
      assertThat(StringValue.parseFrom(stored.toArray()).getValue()).isEqualTo("hello");
    } finally {
      vertx.close();
    }
  }

  @Test
  void bringsNothingUnderAForeignName() throws Exception {
    try (JarFile jar = new JarFile(jarOf(MooringClient.class))) {
      assertThat(jar.stream().filter(entry -> !entry.isDirectory()).map(JarEntry::getName))
          .contains("io/mooring/client/shaded/netty/buffer/ByteBuf.class")
          .filteredOn(name -> !name.startsWith("io/mooring/client/"))
          .allMatch(name ->
              name.matches(
                  "META-INF/(MANIFEST.MF|services/io.mooring.client.*|.*(LICENSE|NOTICE).*)"));
    }
  }

  private static MooringClient connect(MooringCluster cluster) {
    ClientCertificates files = cluster.certificates();
    return MooringClient.builder()
        .urls(cluster.clientUrls())
        .tls(Tls.trusting(files.caFile()).withCertificate(files.certificateFile(), files.keyFile()))
        .timeout(Duration.ofSeconds(60))
        .build();
  }

  private static File jarOf(Class<?> type) throws Exception {
    return new File(type.getProtectionDomain().getCodeSource().getLocation().toURI());
  }
}
