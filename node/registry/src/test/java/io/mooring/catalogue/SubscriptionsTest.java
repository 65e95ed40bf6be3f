package io.mooring.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.base.Limits;
import io.mooring.catalogue.Subscriptions.Subscription;
import io.mooring.simulated.SimScheduler;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts what a change costs while many watchers wait for something else. */
class SubscriptionsTest implements CatalogueCursor.ChangeConsumer {

  private final CatalogueFixture catalogue = new CatalogueFixture();
  private final SimScheduler clock = new SimScheduler(1);
  private final Subscriptions subscriptions =
      new Subscriptions(catalogue, clock.loop("watchers"), 0, this::subjectsOf);
  private final List<String> woken = new ArrayList<>();
  private final List<String> delivered = new ArrayList<>();
  private int examined;
  private int port;

  private List<String> subjectsOf(Change change) {
    examined++;
    String name = change.service().name();
    return name.equals("unknown") ? null : List.of(name);
  }

  @Override
  public void reset(CatalogueView view) {
    delivered.add("reset");
  }

  @Override
  public void applyChange(Change change) {
    delivered.add(change.service().name());
  }

  private Subscription watch(String service) {
    Subscription subscription = subscriptions.add(service, () -> woken.add(service));
    subscription.cursor().skipTo(catalogue.view());
    return subscription;
  }

  private void change(String... services) {
    for (String service : services) {
      catalogue.put("/services/" + service + "/id", Keys.own(service, "h:" + (1 + port++ % 9), ""));
    }
    clock.advance(1_000_000);
  }

  @Test
  void aChangeIsExaminedOnceAndWakesOnlyItsWatchers() {
    for (int i = 0; i < 1_000; i++) {
      watch("idle-" + i);
    }
    Subscription pay = watch("pay");

    change("pay", "mail", "pay");
    pay.close();
    change("pay");

    assertThat(examined).isEqualTo(4);
    assertThat(woken).containsExactly("pay");
  }

  @Test
  void withoutAWatcherNothingIsExamined() {
    change("pay");
    watch("pay").close();
    change("pay");
    watch("pay");
    change("mail");

    assertThat(examined).isEqualTo(1);
    assertThat(woken).isEmpty();
  }

  @Test
  void aChangeOfUnknownEffectWakesAll() {
    watch("pay");
    watch("mail");
    change("unknown");
    assertThat(woken).containsExactlyInAnyOrder("pay", "mail");
  }

  @Test
  @Tag("gate")
  void aSleepingWatcherSkipsTheChangesOfOthersAndStaysInTheHistory() {
    Subscription pay = watch("pay");
    Subscription quiet = watch("quiet");
    for (int i = 0; i <= Limits.CATALOGUE_CHANGES; i++) {
      change("mail");
    }
    change("mail", "pay");

    pay.cursor().deliver(this);
    quiet.cursor().deliver(this);
    assertThat(delivered).containsExactly("pay");
  }

  @Test
  void aWatcherThatIsSlowMissesNothing() {
    Subscription pay = watch("pay");
    change("pay");
    change("mail");
    change("pay");
    change("mail");

    pay.cursor().deliver(this);
    assertThat(delivered).containsExactly("pay", "mail", "pay", "mail");
  }
}
