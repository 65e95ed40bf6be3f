package io.mooring.dialect;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Limits;
import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueFixture;
import io.mooring.catalogue.Instance;
import io.mooring.catalogue.Namespace;
import io.mooring.catalogue.ServiceName;
import io.mooring.dialect.NodeIndex.NodeName;
import io.mooring.dialect.NodeIndex.Snapshot;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class NodeIndexTest {

  private static final String RECORDS = "/mooring/registry/nodes/up/";

  private final CatalogueFixture catalogue = new CatalogueFixture();
  private int examined;
  private int port;

  private String hostOf(Instance instance) {
    examined++;
    return instance.endpoint().host();
  }

  private NodeIndex index() {
    NodeIndex.Naming naming = new NodeIndex.Naming(this::hostOf, Instance::id);
    return new NodeIndex(naming, new CatalogueCursor(catalogue), catalogue.view());
  }

  /** Returns the revision of the change. */
  private long put(String key, String host) {
    catalogue.put(
        key, "{'endpoints':['http://%1$s:%2$s'],'Addr':'%1$s:%2$s'}".formatted(host, ++port));
    return catalogue.view().revision();
  }

  private static NodeName node(String name) {
    return new NodeName(Namespace.DEFAULT, name);
  }

  private static List<String> idsOn(Snapshot snapshot, String node) {
    return snapshot.instancesOn(node(node)).stream().map(named -> named.instance().id()).toList();
  }

  private static long nodesOf(Snapshot snapshot, String service) {
    return snapshot.revisions().ofNodes(List.of(snapshot.view().service(ServiceName.of(service))));
  }

  @Test
  void aChangeAndAQueryLookAtNoOtherInstance() {
    for (int i = 0; i < 400; i++) {
      put("/services/service-" + i % 20 + "/" + i, "host-" + i / 2);
    }
    NodeIndex index = index();
    Snapshot before = index.catchUp();
    examined = 0;

    put("/services/service-0/0", "host-1");
    Snapshot after = index.catchUp();

    assertThat(idsOn(after, "host-0")).containsExactly("1");
    assertThat(idsOn(after, "host-1")).containsExactly("0", "2", "3");
    assertThat(idsOn(before, "host-0")).containsExactly("0", "1");
    assertThat(after.nodesIn(Namespace.DEFAULT)).hasSize(200);
    assertThat(examined).as("the instance before and after").isEqualTo(2);
  }

  @Test
  void itsHeapFollowsItsNodes() {
    put("/services/pay/a", "one");
    put("/services/pay/b", "two");
    NodeIndex index = index();
    long ofTwoNodes = index.heapBytes();

    put("/services/pay/b", "one");
    index.catchUp();

    assertThat(index.heapBytes()).isStrictlyBetween(0L, ofTwoNodes).isEqualTo(index().heapBytes());
  }

  @Test
  void aRevisionRisesOnlyWithWhatItStandsFor() {
    NodeIndex index = index();
    put("/services/pay/a", "one");
    long ofTwo = put("/services/mail/b", "two");
    long ofOne = put(RECORDS + "one", "one");
    long ofTest = put("/namespaces/test/services/pay/a", "two");

    Snapshot snapshot = index.catchUp();
    assertThat(snapshot.revisionOf(node("one"))).isEqualTo(ofOne);
    assertThat(snapshot.revisionOf(node("two"))).isEqualTo(ofTwo);
    assertThat(nodesOf(snapshot, "pay")).isEqualTo(ofOne);
    assertThat(nodesOf(snapshot, "mail")).isZero();
    assertThat(snapshot.revisions().ofNamespace(Namespace.DEFAULT)).isEqualTo(ofOne);
    assertThat(snapshot.revisions().ofNamespace(Namespace.of("test"))).isEqualTo(ofTest);
  }

  @Test
  void whatHasGoneRaisesItsRevisionAndLeavesNoEntry() {
    put("/services/pay/a", "one");
    NodeIndex index = index();
    put(RECORDS + "one", "one");
    assertThat(index.catchUp().revisions().nodesOfServices().size()).isEqualTo(1);

    catalogue.delete("/services/pay/a");
    catalogue.delete(RECORDS + "one");

    Snapshot snapshot = index.catchUp();
    long revision = catalogue.view().revision();
    assertThat(snapshot.revisionOf(node("one"))).isEqualTo(revision);
    assertThat(snapshot.revisions().ofNamespace(Namespace.DEFAULT)).isEqualTo(revision);
    assertThat(snapshot.nodesIn(Namespace.DEFAULT)).isEmpty();
    assertThat(snapshot.revisions().nodesOfServices().size()).isZero();
    assertThat(snapshot.revisions().namespaces().size()).isZero();
  }

  @Test
  @Tag("gate")
  void anIndexThatLagsBeyondTheHistorySaysSo() {
    NodeIndex index = index();
    for (int i = 0; i <= Limits.CATALOGUE_CHANGES; i++) {
      put("/services/pay/a", "one");
    }
    assertThat(index.catchUp()).isNull();
  }
}
