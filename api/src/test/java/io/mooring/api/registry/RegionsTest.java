package io.mooring.api.registry;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class RegionsTest {

  /** Each instance is written as {@code REGION/ID}. */
  private static List<String> choose(String caller, String... up) {
    return Regions.choose(List.of(up), caller, it -> it.substring(0, it.indexOf('/')));
  }

  @Test
  void aCallerStaysInItsRegion() {
    assertThat(choose("us", "eu/1", "us/1", "us/2")).containsExactly("us/1", "us/2");
  }

  @Test
  void aCallerFailsOverToAllOtherRegions() {
    assertThat(choose("us", "eu/1", "asia/1")).containsExactly("eu/1", "asia/1");
  }

  @Test
  void anInstanceWithoutARegionIsLocalEverywhere() {
    assertThat(choose("us", "eu/1", "/1")).containsExactly("/1");
    assertThat(choose("eu", "eu/1", "/1", "us/1")).containsExactly("eu/1", "/1");
  }

  @Test
  void instancesThatAreDownAreListedButDoNotKeepACallerLocal() {
    Function<String, String> regionOf = it -> it.substring(0, 2);
    List<String> all = List.of("eu/1", "eu/2", "us/1", "us/2");

    assertThat(Regions.choose(all, it -> it.endsWith("1"), "us", regionOf))
        .containsExactly("us/1", "us/2");
    assertThat(Regions.choose(all, it -> it.startsWith("eu"), "us", regionOf)).isEqualTo(all);
  }

  @Test
  void aCallerWithoutARegionUsesEveryInstance() {
    assertThat(choose("", "eu/1", "/1", "us/1")).containsExactly("eu/1", "/1", "us/1");
  }
}
