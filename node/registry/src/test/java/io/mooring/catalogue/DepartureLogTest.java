package io.mooring.catalogue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.testing.Covers;
import io.mooring.apply.DeleteCause;
import io.mooring.config.catalogue.Source;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DepartureLogTest {

  private static final DeleteCause CAUSE =
      new DeleteCause(DeleteCause.Kind.KEY_DELETED, "alice", "10.0.0.7");
  private static final long LOG_BYTES = 32 << 10;

  private static final String SECRET_CHECK =
      "{'url':'http://h:1/health?token=secret','headers':{'Authorization':'secret'},"
          + "'method':'POST','body':'secret'}";

  private long unixMs;
  private long revision;
  private final CatalogueIndex index =
      new CatalogueIndex(
          new Sources(Source.DEFAULTS), "", 32 * LOG_BYTES, () -> unixMs, key -> null);
  private final DepartureLog log = index.departureLog();

  DepartureLogTest() {
    index.publish(revision);
  }

  private void put(String key, String more) {
    index.put(key.getBytes(UTF_8), Keys.own("pay", "h:1", more).getBytes(UTF_8), 7, revision);
  }

  private void delete(String key) {
    index.delete(key.getBytes(UTF_8), revision, new Deletion(revision, CAUSE));
  }

  private void registerAndDelete(String name, String more) {
    revision++;
    put("/services/" + name, more);
    revision++;
    delete("/services/" + name);
    index.publish(revision);
  }

  private List<String> logged() {
    return log.upTo(revision).stream()
        .map(left -> left.service().name() + "/" + left.instance().id())
        .toList();
  }

  @Test
  void aMassExpiryDisplacesOnlyOldDeparturesAndThoseOfItsOwnService() {
    registerAndDelete("old/a", "");
    unixMs += TimeUnit.MINUTES.toMillis(30);
    registerAndDelete("pay/a", "");
    unixMs += TimeUnit.MINUTES.toMillis(31);
    for (int i = 0; i < 1_000; i++) {
      registerAndDelete("storm/" + i, "");
    }

    assertThat(logged()).startsWith("storm/999").endsWith("pay/a").doesNotContain("storm/0");
    assertThat(log.bytes()).isBetween(LOG_BYTES / 2, LOG_BYTES);
  }

  @Test
  @Covers("G9")
  void aLargeDeleteDisplacesNothingInAnotherNamespace() {
    registerAndDelete("pay/old", "");
    unixMs += TimeUnit.HOURS.toMillis(2);
    registerAndDelete("pay/a", "");
    registerAndDelete("pay/b", "");
    for (int i = 0; i < 1_000; i++) {
      String key = "/namespaces/test/services/app" + i + "/a";
      revision++;
      put(key, "");
      revision++;
      delete(key);
    }
    CatalogueView view = index.publish(revision);

    assertThat(logged()).startsWith("app999/a").endsWith("pay/b", "pay/a", "pay/old");
    assertThat(view.vanished().size()).isLessThan(1_000);
    assertThat(view.vanished().get(ServiceName.of("pay").key())).isNotNull();
  }

  @Test
  void aRestartResumesWhereTheSavedDeparturesStopBeingComplete(@TempDir Path directory) {
    DepartureFile file = new DepartureFile(directory.resolve("departures"), Files::write);
    log.closeGap(log.gap());
    registerAndDelete("pay/a", "");
    file.write(log, revision);
    assertThat(gapAfterReading(file)).isEqualTo(DepartureLog.position(revision + 1, new byte[0]));

    log.openGap(revision);
    DepartureLog.Gap first = log.gap();
    registerAndDelete("pay/b", "");
    log.openGap(revision);
    log.closeGap(first); // too late: more deletes have been missed
    file.write(log, revision);
    assertThat(gapAfterReading(file)).isEqualTo(first.start());
  }

  private byte[] gapAfterReading(DepartureFile file) {
    DepartureLog restarted = new DepartureLog(LOG_BYTES, () -> unixMs);
    file.readInto(restarted);
    return restarted.gap().start();
  }

  @Test
  void aMemberThatMissedTheLastDepartureLearnsItFromTheLog() {
    byte[] pay = ServiceName.of("pay").key();
    CatalogueIndex lagging = newIndexWithPay();
    CatalogueIndex reloaded = newIndexWithPay();
    registerAndDelete("pay/a", "");
    List<Change> copied = log.upTo(revision);
    unixMs += 1_000;
    lagging.addDepartures(copied);
    assertThat(lagging.publish(1).vanished().get(pay)).as("it still has the instance").isNull();

    lagging.delete("/services/pay/a".getBytes(UTF_8), revision, new Deletion(revision, CAUSE));
    assertThat(lagging.publish(revision).vanished().get(pay).unixMs()).isZero();

    reloaded.beginReload(revision + 5);
    reloaded.delete("/services/pay/a".getBytes(UTF_8), revision + 5);
    reloaded.publish(revision + 5);
    reloaded.addDepartures(copied);
    Change vanished = reloaded.publish(revision + 5).vanished().get(pay);
    assertThat(vanished.cause()).isEqualTo(CAUSE);
    assertThat(vanished.unixMs()).isZero();
  }

  private CatalogueIndex newIndexWithPay() {
    CatalogueIndex other =
        new CatalogueIndex(
            new Sources(Source.DEFAULTS), "", 32 * LOG_BYTES, () -> unixMs, key -> null);
    other.put("/services/pay/a".getBytes(UTF_8), Keys.own("pay", "h:1", "").getBytes(UTF_8), 7, 1);
    other.publish(1);
    return other;
  }

  @Test
  void theSecretsOfACheckLeaveWithItsInstance() {
    registerAndDelete("pay/a", ",'checks':[" + SECRET_CHECK + "]");

    Change vanished = index.publish(revision).vanished().get(ServiceName.of("pay").key());
    for (Change departure : List.of(log.upTo(revision).get(0), vanished)) {
      assertThat(DepartureCodec.encode(departure).encode())
          .contains("http://h:1/health")
          .doesNotContain("secret");
    }
  }

  @Test
  void aFileOfTheFirstReleaseIsReadAndItsSecretsAreErased(@TempDir Path directory)
      throws IOException {
    registerAndDelete("pay/a", "");
    JsonObject saved = DepartureCodec.encode(log.upTo(revision).get(0));
    saved.put("ownFields", ("{'checks':[" + SECRET_CHECK + "]}").replace('\'', '"'));
    saved.remove("clientAddress");
    Path path = directory.resolve("departures");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(path))) {
      out.write(("mooring departures, format 1\n" + saved.encode() + "\n").getBytes(UTF_8));
    }

    assertThat(saved(new DepartureFile(path, Files::write), LOG_BYTES)).containsExactly("a");

    try (InputStream in = new GZIPInputStream(Files.newInputStream(path))) {
      assertThat(new String(in.readAllBytes(), UTF_8))
          .startsWith("mooring departures, format 1\n")
          .contains("http://h:1/health")
          .doesNotContain("secret");
    }
  }

  /** Returns the IDs in a log of the given size after it has read the file. */
  private List<String> saved(DepartureFile file, long maxBytes) {
    DepartureLog restarted = new DepartureLog(maxBytes, () -> unixMs);
    file.readInto(restarted);
    return restarted.upTo(revision).stream().map(left -> left.instance().id()).toList();
  }

  @Test
  void theFileKeepsTheDeparturesUpToTheStoresRevision(@TempDir Path directory) {
    DepartureFile file = new DepartureFile(directory.resolve("departures"), Files::write);
    assertThat(saved(file, LOG_BYTES)).isEmpty();
    registerAndDelete("pay/old", "");
    unixMs += TimeUnit.MINUTES.toMillis(61);
    registerAndDelete("pay/a", "");
    registerAndDelete("pay/b", "");

    file.write(log, revision);
    assertThat(saved(file, LOG_BYTES)).containsExactly("b", "a", "old");
    file.write(log, revision - 1);
    assertThat(saved(file, LOG_BYTES)).containsExactly("a", "old");

    file.write(log, 0);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void aSmallerLogEvictsSavedDeparturesFromTheLargestService(@TempDir Path directory) {
    DepartureFile file = new DepartureFile(directory.resolve("departures"), Files::write);
    registerAndDelete("pay/quiet", "");
    for (int i = 0; i < 1_000; i++) {
      registerAndDelete("storm/" + i, "");
    }
    file.write(log, revision);

    assertThat(saved(file, LOG_BYTES / 4))
        .startsWith("999")
        .endsWith("quiet")
        .hasSizeLessThan(logged().size() / 2);
  }

  @Test
  void aCorruptFileIsIgnoredEntirely(@TempDir Path directory) throws IOException {
    Path path = directory.resolve("departures");
    DepartureFile file = new DepartureFile(path, Files::write);
    registerAndDelete("pay/a", "");
    file.write(log, revision);
    byte[] intact = Files.readAllBytes(path);
    int gzipHeaderBytes = 10;

    for (int at = gzipHeaderBytes; at < intact.length; at++) {
      byte[] flipped = intact.clone();
      flipped[at] ^= 1;
      Files.write(path, flipped);
      assertThat(saved(file, LOG_BYTES)).as("flipped byte %d", at).isEmpty();
      Files.write(path, Arrays.copyOf(intact, at));
      assertThat(saved(file, LOG_BYTES)).as("cut at %d", at).isEmpty();
    }
  }

  @Test
  void aFullDiskKeepsThePreviousFile(@TempDir Path directory) {
    Path path = directory.resolve("departures");
    registerAndDelete("pay/a", "");
    new DepartureFile(path, Files::write).write(log, revision);
    registerAndDelete("pay/b", "");
    DepartureFile onFullDisk =
        new DepartureFile(
            path,
            (file, content) -> {
              throw new IOException("No space left on device");
            });
    onFullDisk.write(log, revision);

    assertThat(saved(onFullDisk, LOG_BYTES)).containsExactly("a");
  }

  @Test
  void aMoveIsNotADepartureInEitherOrder() {
    revision++;
    put("/services/pay/a", "");
    revision++;
    put("/mooring/registry/standby/pay/a", "");
    delete("/services/pay/a");
    revision++;
    delete("/mooring/registry/standby/pay/a");
    put("/services/pay/a", "");
    index.publish(revision);

    assertThat(logged()).isEmpty();
  }

  @Test
  void aCopyEqualsTheOriginalAndTheEarliestTimeWins() {
    unixMs = 2_000;
    registerAndDelete(
        "pay/a", ",'via':'consul','checks':[{'id':'ttl','ttlSeconds':5,'status':'critical'}]");
    Change own = log.upTo(revision).get(0);
    JsonObject sent = new JsonObject(DepartureCodec.encode(own).encode());
    Change copy = DepartureCodec.decode(sent);
    assertThat(copy.instance().checks()).hasSize(1);
    assertThat(copy.instance().sameAs(own.instance())).isTrue();
    assertThat(copy.cause()).isEqualTo(CAUSE);

    sent.put("cause", "unknown").remove("clientAddress");
    log.addAll(List.of(DepartureCodec.decode(sent.put("unixMs", 1_000))).iterator());
    log.addAll(List.of(DepartureCodec.decode(sent.put("unixMs", 3_000))).iterator());
    assertThat(log.upTo(revision)).extracting(Change::unixMs).containsExactly(1_000L);
    assertThat(log.upTo(revision)).extracting(Change::cause).containsExactly(CAUSE);
  }
}
