package io.mooring.catalogue;

import static io.mooring.catalogue.Keys.bytes;
import static io.mooring.catalogue.Keys.changes;
import static io.mooring.catalogue.Keys.instances;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.registry.OverrideValue;
import io.mooring.api.testing.Covers;
import io.mooring.base.Limits;
import io.mooring.config.catalogue.Layout;
import io.mooring.config.catalogue.Source;
import io.mooring.machine.mvcc.KeyRange;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class CatalogueIndexTest {

  private static final String DRAIN = "{'drain':true}";

  @Test
  void frameworksShareAServiceAndViewsNeverChange() {
    Keys keys = new Keys().register("pay", "10.0.0.1:1").register("cart", "h:1");
    CatalogueView first = keys.view();
    CatalogueView second = keys.put("/microservices/pay/k", "{'endpoints':['http://k']}").view();

    assertThat(instances(first)).containsExactly("cart h:1 UP", "pay 10.0.0.1:1 UP");
    assertThat(second.service(ServiceName.of("cart")))
        .isSameAs(first.service(ServiceName.of("cart")));
    Service pay = second.service(ServiceName.of("pay"));
    assertThat(pay.counts().layouts()).containsExactly(Layout.MOORING, Layout.KRATOS);
    assertThat(pay.upInstances()).extracting(Instance::port).containsExactly(80, 1);
    assertThat(pay.upInstances(KeyRange.ofPrefix(ByteString.copyFromUtf8("/services/"))))
        .extracting(Instance::ip)
        .containsExactly(new byte[] {10, 0, 0, 1});

    CatalogueView third = keys.delete("/services/cart/h:1").view();
    assertThat(third.service(ServiceName.of("cart"))).isNull();
  }

  @Test
  void aValueThatBreaksTakesItsInstanceAwayUntilItIsRepaired() {
    Keys keys = new Keys().register("pay", "h:1").put("/services/pay/h:1", "oops");
    assertThat(keys.view().skipped().size()).isOne();
    assertThat(keys.view().instanceCount()).isZero();

    CatalogueView repaired = keys.register("pay", "h:1").register("pay", "h:1").view();
    assertThat(repaired.skipped().size()).isZero();
    assertThat(changes(repaired)).containsExactly("h:1 >UP", "h:1 UP>", "h:1 >UP");
  }

  @Test
  void aControlKeyHoldsForItsIdUnderAnyPrefixAndForALaterInstance() {
    Keys keys = new Keys(new Source(Layout.GO_ZERO, "/rpc/"));
    keys.register("pay", "h:1").register("pay", "h:2").put("/rpc/pay/11", "h:1");
    keys.put(Keys.control("pay", "h:1"), DRAIN).put(Keys.control("pay", "h:2"), "{'weight':'7'}");
    // go-zero has a new key with each lease.
    keys.delete("/rpc/pay/11").put("/rpc/pay/12", "h:1");

    assertThat(instances(keys.view()))
        .containsExactly("pay h:1 DRAINED", "pay h:1 DRAINED", "pay h:2 UP");
    assertThat(keys.view().service(ServiceName.of("pay")).counts().count(Status.DRAINED))
        .isEqualTo(2);
    assertThat(keys.view().service(ServiceName.of("pay")).upInstances())
        .extracting(Instance::weight)
        .containsExactly(7);

    keys.delete(Keys.control("pay", "h:1")).put(Keys.control("pay", "h:2"), "broken");
    assertThat(keys.view().service(ServiceName.of("pay")).upInstances())
        .extracting(Instance::weight)
        .containsExactly(100, 100, 100);
  }

  @Test
  void anOmittedConsulWeightIsOneWhileAnUpInstanceStatesWeights() {
    String consul = "{'endpoints':['http://h:1'],'Addr':'h:1','via':'consul'%s}";
    String stated = ",'metadata':{'weight':'10'},'details':{'weights':{'Passing':10}}";
    Keys keys = new Keys().put("/services/pay/a", consul.formatted("")).register("pay", "h:1");
    assertThat(weights(keys)).containsExactly(100, 100);

    keys.put("/services/pay/b", consul.formatted(stated));
    long statedAt = keys.revision;
    keys.put("/services/pay/c", consul.formatted(""));
    assertThat(weights(keys)).containsExactly(1, 10, 1, 100);
    assertThat(changes(keys.view())).endsWith("b >UP", "a UP>UP", "c >UP");
    ChangeHistory history = keys.view().history();
    assertThat(history.get(history.end() - 2).revision()).isEqualTo(statedAt);

    keys.put(Keys.control("pay", "b"), DRAIN);
    assertThat(weights(keys)).containsExactly(100, 100, 100);
  }

  private static Stream<Integer> weights(Keys keys) {
    return keys.view().service(ServiceName.of("pay")).upInstances().stream().map(Instance::weight);
  }

  @Test
  void aMoveToStandbyIsOneChange() {
    Keys keys = new Keys().register("pay", "h:1");
    keys.view();
    String down = Keys.own("pay", "h:1", ",'status':'DOWN'");
    keys.put("/mooring/registry/standby/pay/h:1", down);
    keys.index.delete(bytes("/services/pay/h:1"), keys.revision);

    assertThat(changes(keys.view())).containsExactly("h:1 >UP", "h:1 UP>DOWN");
  }

  @Test
  void theHistoryKeepsTheLatestChanges() {
    Keys keys = new Keys();
    for (int i = 0; i < Limits.CATALOGUE_CHANGES / 2 + 1; i++) {
      keys.put("/skydns/a/b", "{'host':'h'}").delete("/skydns/a/b");
    }
    ChangeHistory history = keys.view().history();

    assertThat(history.start()).isEqualTo(2);
    assertThat(history.completeAfter()).isEqualTo(3);
    assertThat(history.get(history.firstAfter(100)).revision()).isEqualTo(101);
    assertThat(history.firstAfter(keys.revision)).isEqualTo(history.end());
  }

  @Test
  void beyondItsMemoryItIsIncompleteAndStillObeysDrains() {
    Keys keys = new Keys(64 << 10);
    for (int i = 0; i < 500; i++) {
      keys.put("/services/junk/" + i, "?");
    }
    assertThat(keys.view().hasIncompleteNamespace()).isFalse();
    for (int i = 0; i < 500; i++) {
      keys.register("pay", "h:" + i);
    }
    CatalogueView full = keys.put(Keys.control("pay", "h:0"), DRAIN).view();

    assertThat(full.hasIncompleteNamespace()).isTrue();
    assertThat(full.bytes()).isLessThanOrEqualTo(64 << 10);
    assertThat(instances(full)).hasSizeBetween(100, 300).contains("pay h:0 DRAINED");

    for (int i = 0; i < 500; i++) {
      keys.delete("/services/junk/" + i).delete("/services/pay/h:" + i);
    }
    assertThat(keys.delete(Keys.control("pay", "h:0")).view().bytes())
        .as("only the history and the last departure are left")
        .isLessThanOrEqualTo(6 << 10);
  }

  @Test
  @Covers("G9")
  void aNamespaceThatRunsAwayLeavesTheOthersTheirInstancesAndCapacity() {
    Keys keys = new Keys(1 << 20);
    for (int i = 0; i < 1_500; i++) {
      keys.register("pay", "h:" + i); // more than half of the catalogue
    }
    for (int i = 0; i < 5_000; i++) {
      keys.put("/namespaces/test/services/load/" + i, Keys.own("load", "h:1", ""));
    }
    for (int i = 0; i < 20; i++) {
      assertThat(keys.view().shares().admits(Namespace.DEFAULT, 500)).isTrue();
      keys.register("cart", "h:" + i);
    }
    CatalogueView view = keys.view();

    assertThat(view.isIncomplete(Namespace.of("test"))).isTrue();
    assertThat(view.shares().admits(Namespace.of("test"), 500)).isFalse();
    assertThat(view.isIncomplete(Namespace.DEFAULT)).isFalse();
    assertThat(view.service(ServiceName.of("pay")).counts().total()).isEqualTo(1_500);
    assertThat(view.service(ServiceName.of("cart")).counts().total()).isEqualTo(20);
    assertThat(instances(view)).contains("load 0 UP").doesNotContain("load 4999 UP");
    assertThat(view.bytes()).isLessThanOrEqualTo(1 << 20);
  }

  @Test
  void aListedInstanceOfAFullNamespaceStaysListedWhenItGoesDown() {
    Keys keys = new Keys(64 << 10);
    for (int i = 0; i < 500; i++) {
      keys.register("pay", "h:" + i);
    }
    keys.put("/mooring/registry/standby/pay/h:0", Keys.own("pay", "h:0", ",'status':'DOWN'"));

    assertThat(instances(keys.delete("/services/pay/h:0").view())).contains("pay h:0 DOWN");
  }

  @Test
  void servicesAreFoundInAnyCase() {
    Keys keys = new Keys().register("pay", "h:1").register("Pay", "h:1").register("PAYx", "h:1");
    keys.register("PAY", "h:1").put("/namespaces/a/services/pAy/1", Keys.own("pAy", "h:1", ""));
    assertThat(keys.view().servicesIgnoringCase(ServiceName.of("pAY")))
        .map(Service::name)
        .containsExactly("PAY", "Pay", "pay");

    CatalogueView view = keys.delete("/services/PAY/h:1").delete("/services/pay/h:1").view();
    assertThat(view.servicesIgnoringCase(ServiceName.of("pay")))
        .map(Service::name)
        .containsExactly("Pay");
    assertThat(view.spellings().size()).isEqualTo(3);
  }

  @Test
  void metadataAreMatchedExactly() {
    String value = "é".repeat(200);
    Keys keys =
        new Keys()
            .put("/services/a/b", "{'Addr':'h:1','Metadata':{'a':'k','k':'" + value + "','z':''}}");
    Instance instance = keys.view().service(ServiceName.of("a")).upInstances().get(0);

    assertThat(instance.metadata()).isEqualTo(Map.of("a", "k", "k", value, "z", ""));
    assertThat(instance.hasMetadata(bytes("k"), bytes(value))).isTrue();
    assertThat(instance.hasMetadata(bytes("z"), bytes(""))).isTrue();
    assertThat(instance.hasMetadata(bytes("k"), bytes("é"))).isFalse();
    assertThat(instance.hasMetadata(bytes("y"), bytes(""))).isFalse();
  }

  @Test
  void editingAControlKeyKeepsItsWeight() {
    String drained = OverrideValue.withDrain("{\"weight\":10}", "ana", "disk", "now");
    assertThat(OverrideValue.withoutDrain(drained)).isEqualTo("{\"weight\":10}");
    assertThat(OverrideValue.withoutDrain(OverrideValue.withDrain("junk", "", "", ""))).isEmpty();
    assertThat(OverrideValue.withoutDrain("junk")).isEqualTo("junk");
  }

  @Test
  @Tag("gate")
  void anInstanceTakesAtMost500BytesAndTheEstimateIsNoLower() {
    new Keys().register("warm", "h:1").view();
    long before = usedHeap();
    Keys keys = new Keys();
    for (int i = 0; i < 100_000; i++) {
      String address = "10.%s.%s.%s:8080".formatted(i >> 16, (i >> 8) & 255, i & 255);
      keys.register("service-" + i % 1_000, address);
    }
    CatalogueView view = keys.view();
    long used = usedHeap() - before;

    System.out.printf(
        "%s bytes an instance, estimated %s%n", used / 100_000, view.bytes() / 100_000);
    assertThat(keys.view().instanceCount()).isEqualTo(100_000);
    assertThat(used).isLessThanOrEqualTo(500L * 100_000).isLessThanOrEqualTo(view.bytes());
  }

  /** The serial collector leaves dead objects in place, except in each fourth full collection. */
  private static long usedHeap() {
    long least = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      System.gc();
      least = Math.min(least, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
    }
    return least;
  }
}
