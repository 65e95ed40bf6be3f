package io.mooring.client.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.MooringClient;
import io.mooring.testkit.ClientCertificates;
import io.mooring.testkit.MooringCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.assertj.core.api.AbstractThrowableAssert;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.cloud.context.encrypt.EncryptorFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;

/** The import uses the application's final settings, or the start fails with its cause. */
@Tag("gate")
class ConfigStartIT extends StarterFixture {

  @TempDir Path files;

  private SpringApplicationBuilder importing(String... properties) {
    return application("spring.application.name=shop", "spring.config.import=mooring:")
        .properties(properties);
  }

  private SpringApplicationBuilder withTestProfile(String lines) throws IOException {
    Files.writeString(
        files.resolve("application.properties"),
        "spring.application.name=shop\nspring.config.import=mooring:");
    Files.writeString(files.resolve("application-test.properties"), lines);
    return application("spring.config.location=" + files + "/", "spring.profiles.active=test");
  }

  @Test
  void theFileOfAProfileSetsWhatTheImportReads() throws IOException {
    mooring.put("/config/shop/database", "production").join();
    mooring.put("/namespaces/test/config/store/database", "scratch").join();
    Environment environment =
        run(withTestProfile("mooring.namespace=test\nmooring.config.name=store")).getEnvironment();
    assertThat(environment.getProperty("database")).isEqualTo("scratch");
    mooring.put("/namespaces/test/config/store/database", "pushed").join();
    soon().until(() -> environment.getProperty("database"), "pushed"::equals);

    assertThat(
            run(withTestProfile("mooring.enabled=false")).getEnvironment().getProperty("database"))
        .isNull();
  }

  @Test
  void theImportAndItsReloadsUseTheEndpointsOfTheProfile() throws IOException {
    mooring.put("/config/shop/database", "production").join();
    try (MooringCluster other = MooringCluster.start();
        MooringClient store = MooringClient.builder().urls(other.clientUrls()).build()) {
      store.put("/config/shop/database", "scratch").join();
      SpringApplicationBuilder application =
          withTestProfile("mooring.endpoints=" + other.endpoints())
              .initializers(bean("own", MooringClient.class, mooring));
      try (ConfigurableApplicationContext context = application.run()) {
        assertThat(context.getEnvironment().getProperty("database")).isEqualTo("scratch");
        store.put("/config/shop/database", "pushed").join();
        soon().until(() -> context.getEnvironment().getProperty("database"), "pushed"::equals);
      }
    }
  }

  @Test
  void aSettingThatComesAfterTheImportRefusesTheStart() {
    MapPropertySource late = new MapPropertySource("late", Map.of("mooring.namespace", "test"));
    assertFails(
            importing()
                .initializers((ConfigurableApplicationContext context) ->
                    context.getEnvironment().getPropertySources().addFirst(late)))
        .hasMessageContaining("a different value for mooring.namespace");

    mooring.put("/config/shop/mooring/enabled", "false").join();
    assertFails(importing()).hasMessageContaining("a different value for mooring.enabled");
  }

  @Test
  void aFailedLoginOrADeniedDirectoryIsNamed() {
    try (MooringCluster cluster =
        MooringCluster.builder().user("clerk", "right", "/config/shop/").start()) {
      String endpoints = "mooring.endpoints=" + cluster.endpoints();
      assertFails(importing(endpoints)).hasMessageContaining("authentication is enabled");
      assertFails(importing(endpoints, "mooring.username=clerk", "mooring.password=guess"))
          .hasMessageContaining("authentication failed for user clerk")
          .hasMessageNotContainingAny("guess", "mooring.endpoints", "optional:");

      // A denial shows that the login has worked, and so that the password was decrypted.
      String encrypted = new EncryptorFactory().create("key").encrypt("right");
      assertFails(
              importing(
                  endpoints,
                  "encrypt.key=key",
                  "mooring.username=clerk",
                  "mooring.password={cipher}" + encrypted))
          .hasMessageContaining("clerk needs permission to read /config/application/")
          .hasMessageNotContainingAny("/config/shop/", "mooring.endpoints", "optional:");
    }
  }

  @Test
  void eachFaultOfTlsIsNamed() {
    try (MooringCluster cluster = MooringCluster.builder().mutualTls().start();
        MooringCluster foreign = MooringCluster.builder().mutualTls().start()) {
      String https = cluster.clientUrls().get(0).toString();
      String ca = "mooring.tls.ca-file=" + cluster.certificates().caFile();
      ClientCertificates stranger = foreign.certificates();

      assertCannotConnect("probably requires TLS", https.replace("https:", "http:"));
      assertCannotConnect("does not use TLS", endpoint.replace("http:", "https:"));
      assertCannotConnect("the member's certificate is not trusted", https);
      assertCannotConnect("requires a client certificate", https, ca);
      assertCannotConnect(
          "rejected the client certificate",
          https,
          ca,
          "mooring.tls.cert-file=" + stranger.certificateFile(),
          "mooring.tls.key-file=" + stranger.keyFile());
    }
  }

  /** The client tries until its timeout. On a busy machine no handshake may have ended by then. */
  private void assertCannotConnect(String cause, String url, String... properties) {
    soon()
        .untilAsserted(() ->
            assertFails(
                    importing(properties)
                        .properties("mooring.endpoints=" + url, "mooring.timeout=2s"))
                .hasMessageContaining(cause)
                .hasMessageNotContaining("optional:"));
  }

  private AbstractThrowableAssert<?, ?> assertFails(SpringApplicationBuilder application) {
    return assertThatThrownBy(() -> run(application.properties("logging.level.root=off")));
  }
}
