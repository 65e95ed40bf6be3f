package io.mooring.client.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ServiceReferenceTest {

  @ParameterizedTest
  @ValueSource(
      strings = {"pay", "user.rpc", "ledger.pay", "ledger.service.pay.ns", "a.service.mooring"})
  void anOrdinaryNameStaysInTheCallersNamespace(String name) {
    assertThat(ServiceReference.parse(name, "shop"))
        .isEqualTo(new ServiceReference(name, "shop", false));
  }

  @ParameterizedTest
  @CsvSource({
    "ledger.service.pay.ns.mooring, ledger, pay, true",
    "ledger.service.pay.ns.mooring., ledger, pay, true",
    "user.rpc.service.pay.ns.mooring, user.rpc, pay, true",
    "a.service.service.service.ns.mooring, a.service, service, true",
    "Ledger.SERVICE.Pay.NS.Mooring, Ledger, pay, true",
    "ledger.service.default.ns.mooring, ledger, default, true",
    "cart.service.shop.ns.mooring, cart, shop, false"
  })
  void aQualifiedNameSelectsANamespace(
      String name, String service, String namespace, boolean crosses) {
    assertThat(ServiceReference.parse(name, "shop"))
        .isEqualTo(new ServiceReference(service, namespace, crosses));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "ledger.pay.ns.mooring",
        ".service.pay.ns.mooring",
        "ledger.service..ns.mooring",
        "ledger.service.pay_eu.ns.mooring"
      })
  void aMalformedQualifiedNameIsRejected(String name) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ServiceReference.parse(name, "shop"))
        .withMessageContainingAll(name, "expected SERVICE.service.NAMESPACE.ns.mooring");
  }
}
