package io.mooring.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.abort;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Disabled;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.launcher.core.LauncherConfig;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs small test classes as a user writes them, and looks at what they got and printed. */
@Tag("gate")
class JUnitIT {

  /** The examples fail on purpose, so they run only inside {@link #run}. */
  private static final String LAUNCHED = "io.mooring.testkit.JUnitIT#isLaunching";

  private static final Map<String, MooringCluster> SEEN = new TreeMap<>();
  private static boolean launching;

  private record Run(TestExecutionSummary summary, String errors) {}

  @BeforeEach
  void forget() {
    SEEN.clear();
  }

  @EnabledIf(LAUNCHED)
  @MooringTest(
      members = 2,
      flags = {"max-txn-ops=7", "election-timeout=3000"})
  static class Annotated {
    @BeforeAll
    static void all(MooringCluster cluster) {
      SEEN.put("beforeAll", cluster);
    }

    Annotated(MooringCluster cluster) {
      SEEN.put("constructor", cluster);
    }

    @Test
    void shared(MooringCluster cluster) {
      SEEN.put("test", cluster);
    }

    @Test
    @MooringTest
    void own(MooringCluster cluster) {
      SEEN.put("own", cluster);
    }

    @Nested
    class Inner {
      @Test
      void nested(MooringCluster cluster) {
        assertThat(cluster.member(0).isRunning()).isTrue();
        SEEN.put("nested", cluster);
      }
    }
  }

  @Test
  void aClassSharesOneClusterAndAnAnnotatedMethodHasItsOwn() {
    Run run = run(Annotated.class, true);

    assertThat(run.summary.getTestsSucceededCount()).isEqualTo(3);
    assertThat(run.errors).isEmpty();
    MooringCluster shared = SEEN.get("test");
    assertThat(shared.members()).hasSize(2);
    assertThat(SEEN)
        .containsAllEntriesOf(Map.of("beforeAll", shared, "constructor", shared, "nested", shared));
    assertThat(SEEN.get("own").members()).hasSize(1);
    assertThat(SEEN.values()).noneMatch(cluster -> cluster.member(0).isRunning());
  }

  @EnabledIf(LAUNCHED)
  static class InstanceField {
    @RegisterExtension final MooringExtension mooring = new MooringExtension();

    InstanceField() {
      SEEN.put("instance " + SEEN.size(), mooring.cluster());
    }

    @Test
    void enabled(MooringCluster cluster) {
      assertThat(cluster).isSameAs(mooring.cluster());
      assertThat(cluster.logs()).doesNotContain("reset");
    }

    @Test
    @Disabled("its instance is created nevertheless")
    void disabled() {
      fail("disabled");
    }
  }

  @Test
  void anInstanceFieldHasAClusterForEachTest() {
    assertThat(run(InstanceField.class, true).summary.getTestsSucceededCount()).isEqualTo(1);

    assertThat(SEEN.values())
        .hasSize(2)
        .doesNotHaveDuplicates()
        .noneMatch(cluster -> cluster.member(0).isRunning());
  }

  @EnabledIf(LAUNCHED)
  @MooringTest(reset = false)
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class WithoutReset {
    @Test
    void a(MooringCluster cluster) {
      cluster.member(0).kill();
    }

    @Test
    void b(MooringCluster cluster) {
      assertThat(cluster.member(0).isRunning()).isFalse();
    }
  }

  @Test
  void theResetCanBeTurnedOff() {
    assertThat(run(WithoutReset.class, true).summary.getTestsSucceededCount()).isEqualTo(2);
  }

  @EnabledIf(LAUNCHED)
  @ExtendWith(MooringExtension.class)
  @TestMethodOrder(MethodOrderer.MethodName.class)
  static class Failing {
    @Test
    void a(MooringCluster cluster) {
      cluster.compact();
      abort("no failure");
    }

    @Test
    void b(MooringCluster cluster) {
      cluster.member(0).restart();
      fail("on purpose");
    }
  }

  @Test
  void aFailedTestPrintsTheLinesOfItsOwnTimeOnce() {
    for (boolean withListener : new boolean[] {false, true}) {
      assertThat(run(Failing.class, withListener).errors)
          .startsWith("b(MooringCluster) failed. Server logs of the Mooring cluster at [http://")
          .containsOnlyOnce("restart m0")
          .containsOnlyOnce("member m0 is ready")
          .doesNotContain("kit INFO  compact");
    }
  }

  @EnabledIf(LAUNCHED)
  static class FailingWithoutExtension {
    @Test
    void closesItsCluster() {
      try (MooringCluster cluster = MooringCluster.start()) {
        fail("on purpose, at " + cluster);
      }
    }
  }

  @Test
  void aFailedTestWithoutTheExtensionPrintsTheLogsToo() {
    assertThat(run(FailingWithoutExtension.class, true).errors)
        .startsWith("closesItsCluster() failed.")
        .containsOnlyOnce("member m0 is ready");
  }

  static boolean isLaunching() {
    return launching;
  }

  private static Run run(Class<?> example, boolean withListener) {
    SummaryGeneratingListener results = new SummaryGeneratingListener();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    PrintStream original = System.err;
    System.setErr(new PrintStream(errors, true, UTF_8));
    launching = true;
    try {
      LauncherFactory.create(
              LauncherConfig.builder()
                  .enableTestExecutionListenerAutoRegistration(withListener)
                  .build())
          .execute(
              LauncherDiscoveryRequestBuilder.request().selectors(selectClass(example)).build(),
              results);
    } finally {
      launching = false;
      System.setErr(original);
    }
    return new Run(results.getSummary(), errors.toString(UTF_8));
  }
}
