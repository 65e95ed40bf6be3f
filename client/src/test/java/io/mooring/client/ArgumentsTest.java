package io.mooring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.mooring.client.internal.Endpoint;
import java.nio.file.Path;
import java.time.Duration;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ArgumentsTest {

  private static void refuses(String cause, ThrowingCallable call) {
    assertThatIllegalArgumentException().isThrownBy(call).withMessageContaining(cause);
  }

  @ParameterizedTest
  @CsvSource({
    "kv_1, http://kv_1:2379",
    "HTTPS://Kv.Example:1/, https://kv.example:1",
    "[::1]:7, http://[::1]:7",
    "unix:///run/m.sock, unix:///run/m.sock",
    "unixs:m.sock, unixs://m.sock"
  })
  void parsesEndpoints(String text, String url) {
    assertThat(Endpoint.parse(text, false)).hasToString(url);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "a:0", "a:65536", "ftp://a:1", "a:1/path", "a:1,", "unix://", "::1"})
  void refusesEndpoints(String text) {
    refuses("must be host:port", () -> MooringClient.builder().endpoints(text));
  }

  @Test
  void refusesSettings() {
    refuses("no endpoint", () -> MooringClient.builder().build());
    refuses("\"http://...\"", () -> MooringClient.builder().endpoints("http://u:secret@a:1"));
    refuses("\"http://...\"", () -> MooringClient.builder().endpoints("http://u:sec/ret@a:1"));
    refuses("\"http://u:...\"", () -> MooringClient.builder().endpoints("http://u:sec,ret@a:1"));
    refuses("is plaintext", () -> MooringClient.connect("https://a:1", "http://b:1"));
    refuses("must be positive", () -> MooringClient.builder().timeout(Duration.ZERO));
    refuses("the region must be 1 to 63", () -> MooringClient.builder().region("EU west"));
  }

  @Test
  void refusesWhatWouldAddressOtherKeys() {
    refuses("the key is empty", () -> Put.of("", "value"));
    refuses("the prefix is empty", () -> Delete.prefix(""));
    refuses("surrogate at index 1", () -> Get.key("a\ud800"));
    refuses("must sort before", () -> KeyRange.between(Bytes.of("b"), Bytes.EMPTY));
    refuses("must be positive", () -> Get.key("a").atRevision(0));
    refuses("not both", () -> Watch.key("a").withListing().fromRevision(1));
    refuses("UTF-8", () -> Codec.STRING.decode(Bytes.of(new byte[] {-1})));
  }

  @Test
  void aPrefixEndsAtTheNextKeyWithoutIt() {
    assertThat(KeyRange.prefix("a/").end()).hasToString("a0");
    assertThat(KeyRange.prefix(Bytes.of(new byte[] {1, -1})).end().toArray()).containsExactly(2);
    KeyRange last = KeyRange.prefix(Bytes.of(new byte[] {-1}));
    assertThat(last.contains(Bytes.of(new byte[] {-1, -1}))).isTrue();
    assertThat(last.contains(Bytes.of("a"))).isFalse();
  }

  @Test
  void aRejectedUrlIsNotQuoted() {
    String url = "ftp://ann:hunter2@host:1";
    ServiceInstance.Builder instance = ServiceInstance.builder("pay", "http://host:1");
    assertThatThrownBy(() -> instance.healthCheck(url, Duration.ofSeconds(1)))
        .hasMessageContaining("health check")
        .hasMessageNotContaining("hunter2");
    assertThatThrownBy(() -> ServiceInstance.builder(url, "http://host:1"))
        .hasMessageContaining("service name")
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void aKeyInThePlaceOfItsFileIsNotQuoted() {
    Path key = Path.of("-----BEGIN PRIVATE KEY-----c2VjcmV0");
    assertThatThrownBy(
            () -> Tls.trusting(Path.of("ca.pem")).withCertificate(Path.of("cert.pem"), key))
        .hasMessage("expected the path of a PEM file, but got its contents")
        .hasNoCause();
  }
}
