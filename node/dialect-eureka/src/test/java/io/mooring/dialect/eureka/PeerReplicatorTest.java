package io.mooring.dialect.eureka;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.catalogue.CatalogueCursor;
import io.mooring.catalogue.CatalogueFixture;
import io.mooring.catalogue.Namespace;
import io.mooring.dialect.eureka.PeerReplicator.State;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A peer on duty, whose first round is over, and a server that answers when the test says so. */
class PeerReplicatorTest implements PeerReplicator.Server {

  private record Batch(JsonArray items, Promise<JsonArray> results) {}

  private final CatalogueFixture catalogue = new CatalogueFixture();
  private final Deque<Batch> underWay = new ArrayDeque<>();
  private long nowMs = 3_000_000;
  private final PeerReplicator peer =
      new PeerReplicator(
          Namespace.DEFAULT,
          new CatalogueCursor(catalogue),
          this,
          () -> nowMs,
          InstanceDocuments::of);

  @Override
  public String name() {
    return "eureka";
  }

  @Override
  public Future<JsonArray> post(JsonArray items) {
    Batch batch = new Batch(items, Promise.promise());
    underWay.add(batch);
    return batch.results.future();
  }

  @BeforeEach
  void start() {
    catalogue.addListener(peer::onCatalogueChanged);
    peer.start();
    tick(0);
  }

  private void tick(int seconds) {
    nowMs += 1_000L * seconds;
    assertThat(peer.tick().succeeded()).isTrue();
  }

  private void put(String id) {
    put(id, "");
  }

  /** Stores an Eureka instance, with more of its details. */
  private void put(String id, String moreDetails) {
    put(id, moreDetails, "");
  }

  private void put(String id, String moreDetails, String moreFields) {
    catalogue.put(
        "/services/pay/" + id,
        """
        {'id':'%1$s','name':'pay','endpoints':['http://h:1'],'Addr':'h:1','via':'eureka',
        'details':{'fields':{'instanceId':'%1$s','app':'PAY','hostName':'h','ipAddr':'10.0.0.1',
        'dataCenterInfo':{'name':'MyOwn'}%3$s},'own':'UP','dirty':17%2$s}}\
        """
            .formatted(id, moreDetails, moreFields));
  }

  /** Answers the only batch that is under way, and returns the action and the id of its items. */
  private List<String> answer(int statusCode) {
    assertThat(underWay).hasSize(1);
    Batch batch = underWay.remove();
    List<String> items = new ArrayList<>();
    JsonArray results = new JsonArray();
    for (int i = 0; i < batch.items.size(); i++) {
      JsonObject item = batch.items.getJsonObject(i);
      items.add(item.getString("action") + " " + item.getString("id"));
      results.add(JsonObject.of("statusCode", statusCode));
    }
    batch.results.complete(results);
    return items;
  }

  private void fail() {
    assertThat(underWay).hasSize(1);
    underWay.remove().results.fail("away");
  }

  @Test
  void changesGoAtOnceAndOnlyTheLatestOfAnInstanceWaits() {
    put("a");
    assertThat(peer.state()).isEqualTo(State.SENDING);
    put("b");
    put("c");
    catalogue.delete("/services/pay/b");

    assertThat(answer(200)).containsExactly("Register a");
    assertThat(answer(200)).containsExactly("Cancel b", "Register c");
    assertThat(peer.state()).isEqualTo(State.IDLE);
    assertThat(underWay).isEmpty();
  }

  @Test
  void aRegistrationHasTheOverrideAndMooringsMark() {
    put("a", ",'override':'UP'");

    JsonObject item = underWay.element().items.getJsonObject(0);
    assertThat(item.getString("appName")).isEqualTo("PAY");
    assertThat(item.getLong("lastDirtyTimestamp")).isEqualTo(17);
    JsonObject document = item.getJsonObject("instanceInfo");
    assertThat(document.getString("overriddenStatus")).isEqualTo("UP");
    assertThat(PeerQueue.isSentByMooring(document)).isTrue();
  }

  @Test
  void aDrainOfAnotherProtocolIsSentAsAnOverrideAndEnds() {
    String value = "{'name':'pay','endpoints':['http://h:1'],'Addr':'h:1','status':'%s'}";
    catalogue.put("/mooring/registry/standby/pay/a", value.formatted("DRAINED"));
    JsonObject item = underWay.element().items.getJsonObject(0);
    assertThat(item.getJsonObject("instanceInfo").getString("overriddenStatus"))
        .isEqualTo("OUT_OF_SERVICE");
    answer(200);

    catalogue.put("/mooring/registry/standby/pay/a", value.formatted("STARTING"));
    assertThat(answer(200)).containsExactly("DeleteStatusOverride a");
    assertThat(answer(200)).containsExactly("Register a");
  }

  @Test
  void anOverrideOfAPeersInstanceIsSentUnlessThePeerHasChangedItSince() {
    put("a", ",'peer':true,'override':'DOWN','unconfirmed':true");
    assertThat(underWay.element().items.getJsonObject(0).getString("status")).isEqualTo("DOWN");
    fail();
    put("a", ",'peer':true,'override':'DOWN'"); // another server has confirmed it
    put("b", ",'peer':true,'override':'DOWN','unconfirmed':true");
    put("b", ",'peer':true");
    put("c", ",'peer':true,'unconfirmed':true");
    tick(1);
    assertThat(answer(200)).containsExactly("StatusUpdate a", "DeleteStatusOverride c");
    tick(30);
    assertThat(underWay).isEmpty();

    peer.stop();
    peer.start();
    tick(1);
    assertThat(answer(200)).containsExactly("DeleteStatusOverride c");
    assertThat(underWay).isEmpty();
  }

  @Test
  void neitherAPeersInstancesNorOtherNamespacesAreSent() {
    put("a", ",'peer':true");
    catalogue.put("/namespaces/test/services/pay/b", "{'name':'pay','endpoints':['http://h:1']}");
    assertThat(catalogue.view().instanceCount()).isEqualTo(2);
    tick(30);
    catalogue.delete("/services/pay/a");

    assertThat(underWay).isEmpty();
  }

  @Test
  void aRoundRenewsEachInstanceAndRegistersThoseThatTheServerLacks() {
    put("a");
    answer(200);
    tick(29);
    assertThat(underWay).isEmpty();

    tick(1);
    assertThat(answer(200)).containsExactly("Heartbeat a");
    tick(30);
    assertThat(answer(404)).containsExactly("Heartbeat a");
    assertThat(answer(200)).containsExactly("Register a");
  }

  @Test
  void eachInstanceIsRenewedAtItsOwnInterval() {
    put("quick", "", ",'leaseInfo':{'renewalIntervalInSecs':5}");
    answer(200);
    put("usual");
    answer(200);
    tick(30);
    answer(200);

    List<String> sent = new ArrayList<>();
    for (int second = 0; second < 60; second++) {
      tick(1);
      if (!underWay.isEmpty()) {
        sent.addAll(answer(200));
      }
    }
    assertThat(sent).filteredOn("Heartbeat quick"::equals).hasSize(12);
    assertThat(sent).filteredOn("Heartbeat usual"::equals).hasSize(2);
  }

  @Test
  void aBatchThatFailsIsRepeatedOnTicksWithTheNewestState() {
    put("a");
    fail();
    put("b");
    catalogue.delete("/services/pay/a");
    assertThat(peer.state()).isEqualTo(State.BACKING_OFF);
    assertThat(underWay).isEmpty();

    tick(1);
    assertThat(peer.state()).isEqualTo(State.RETRYING);
    fail();
    tick(1);
    assertThat(answer(200)).containsExactly("Cancel a", "Register b");
    assertThat(peer.state()).isEqualTo(State.IDLE);
  }

  @Test
  void theEndOfAnOverrideIsNotLostInAFailureOrALaterChange() {
    put("a", ",'override':'UP'");
    answer(200);
    put("a");
    put("a", ",'since':1");
    fail();
    put("a", ",'since':2");
    tick(1);

    assertThat(answer(200)).containsExactly("DeleteStatusOverride a");
    assertThat(answer(200)).containsExactly("Register a");
  }

  @Test
  void aNewTermRepairsAllInstancesAndIgnoresTheBatchOfTheLast() {
    put("a");
    peer.stop();
    put("b");
    Batch old = underWay.remove();
    assertThat(underWay).isEmpty();

    peer.start();
    tick(1);
    old.results.fail("late");
    assertThat(peer.state()).isEqualTo(State.SENDING);
    assertThat(answer(404)).containsExactly("DeleteStatusOverride a", "DeleteStatusOverride b");
    assertThat(answer(200)).containsExactly("Register a", "Register b");
  }

  @Test
  void changesBeyondTheQueueAreRepairedByTheNextRound() {
    put("first");
    for (int i = 0; i <= PeerQueue.MAX_CHANGES; i++) {
      catalogue.put("/services/other/" + i, "{'name':'other','endpoints':['http://h:1']}");
    }
    String leftOut = Integer.toString(PeerQueue.MAX_CHANGES);
    List<String> sent = new ArrayList<>();
    while (!underWay.isEmpty()) {
      assertThat(underWay.element().items.size()).isLessThanOrEqualTo(PeerQueue.MAX_BATCH_ITEMS);
      sent.addAll(answer(200));
    }
    assertThat(sent).hasSize(1 + PeerQueue.MAX_CHANGES).doesNotContain("Register " + leftOut);

    tick(30);
    assertThat(answer(200)).allMatch(item -> item.startsWith("DeleteStatusOverride"));
  }

  @Test
  void anAddressKeepsItsPasswordOutOfTheLog() {
    PeerClient.Address address = PeerClient.Address.parse("https://me:p%40ss@host:8761/eureka//");

    assertThat(address).hasToString("https://host:8761/eureka/");
    assertThat(address.authorization()).isEqualTo("Basic bWU6cEBzcw==");
  }
}
