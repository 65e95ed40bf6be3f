package io.mooring.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.mooring.api.registry.NamespaceKeys;
import io.mooring.client.ServiceInstance.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RegistryFormatTest {

  private static final String SERVING = NamespaceKeys.DEFAULT.serving();
  private static final String STANDBY = NamespaceKeys.DEFAULT.standby();

  private static final ServiceInstance PAY =
      ServiceInstance.builder("pay", "grpc://10.0.0.7:9000")
          .endpoint("http://10.0.0.7:8080")
          .version("1.4")
          .zone("eu-1")
          .build();

  @Test
  void anInstanceHasTheFieldsOfKratosAndTheAddressOfEtcd() {
    assertThat(RegistryFormat.key(SERVING, PAY)).isEqualTo("/services/pay/10.0.0.7:9000");
    assertThat(RegistryFormat.toRecord(PAY, 7).encode())
        .isEqualTo(
            """
            {"id":"10.0.0.7:9000","name":"pay","version":"1.4",\
            "metadata":{"weight":"100","zone":"eu-1"},\
            "endpoints":["grpc://10.0.0.7:9000","http://10.0.0.7:8080"],"Addr":"10.0.0.7:9000",\
            "since":7}\
            """);
  }

  @Test
  void anyTextAndEveryStatusComeBackUnchanged() {
    for (Status status : Status.values()) {
      ServiceInstance odd =
          PAY.toBuilder().id("ä \"x\"").metadata("a\"\\", "\n\0€😀").status(status).build();
      String directory = status == Status.UP ? SERVING : STANDBY;
      String key = RegistryFormat.key(directory, odd);
      assertThat(
              RegistryFormat.decode(directory, key, RegistryFormat.toRecord(odd, 7).encode())
                  .instance())
          .isEqualTo(odd);
    }
  }

  @Test
  void anIpv6AddressHasBracketsOnlyBesideItsPort() {
    ServiceInstance instance = ServiceInstance.builder("pay", "http://[fd00::7]:80").build();
    assertThat(instance.host()).isEqualTo("fd00::7");
    assertThat(RegistryFormat.toRecord(instance, 7).encode()).contains("\"Addr\":\"[fd00::7]:80\"");
  }

  @Test
  void foreignMetadataBecomesTextAndABadWeightTheDefault() {
    String value = "{\"Op\":0,\"Addr\":\"h:1\",\"Metadata\":{\"cores\":4,\"weight\":\"heavy\"}}";
    ServiceInstance instance = RegistryFormat.decode(SERVING, "/services/pay/a", value).instance();
    assertThat(instance.metadata()).containsEntry("cores", "4");
    assertThat(instance.weight()).isEqualTo(100);
    assertThat(instance.endpoint("GRPC")).get().hasToString("grpc://h:1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "null", "[]", "h:1", "{}", "{\"Addr\":\"h\"}", "{\"endpoints\":[7]}", "{\"a"})
  void aValueWithoutAnAddressIsNoInstance(String value) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> RegistryFormat.decode(SERVING, "/services/pay/a", value));
  }

  @ParameterizedTest
  @ValueSource(strings = {"/services/pay", "/services//a", "/services/pay/", "/services/pay/a/b"})
  void aKeyOfAnotherShapeIsNoInstance(String key) {
    assertThat(RegistryFormat.serviceOf(SERVING, Bytes.of(key))).isEmpty();
    assertThatIllegalArgumentException()
        .isThrownBy(
            () -> RegistryFormat.decode(SERVING, key, RegistryFormat.toRecord(PAY, 7).encode()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"h:1", "http://h", "http://:1", "http://h:0", "http://h:65536"})
  void anEndpointNeedsSchemeHostAndPort(String endpoint) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ServiceInstance.builder("pay", endpoint))
        .withMessageContaining(endpoint);
  }

  @Test
  void aMalformedEndpointIsQuotedOnlyUpToTheMistake() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ServiceInstance.builder("pay", "a b"))
        .withMessage("Illegal character in path: a ...");
  }
}
