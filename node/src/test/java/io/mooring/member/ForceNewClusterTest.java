package io.mooring.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.api.etcdserverpb.Member;
import io.mooring.api.etcdserverpb.RangeRequest;
import io.mooring.api.etcdserverpb.RangeResponse;
import io.mooring.api.testing.Covers;
import io.mooring.member.bootstrap.RevisionBump;
import io.mooring.testing.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code --force-new-cluster} on members that are not ordinary voters, and growth afterwards. */
@SuppressWarnings("NullAway.Init") // set before each test
@Tag("gate")
class ForceNewClusterTest {

  private static final String FORCE = "--force-new-cluster";

  private TestCluster cluster;

  @BeforeEach
  void prepare(@TempDir Path directory) {
    cluster = new TestCluster(directory);
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  @Covers("M17")
  void aNewMemberReplaysTheRevisionGapIfNoMemberWasRemoved() {
    cluster.found("a");
    cluster.put("a", "old");
    cluster.stop("a");
    cluster.start("a", FORCE);
    cluster.join("new", false, "a");
    cluster.put("new", "later");

    assertThat(cluster.keys("new")).containsExactly("later", "old").isEqualTo(cluster.keys("a"));
    assertThat(cluster.status("new").getHeader().getRevision())
        .isGreaterThan(RevisionBump.DEFAULT)
        .isEqualTo(cluster.status("a").getHeader().getRevision());
    RangeRequest.Builder skipped = RangeRequest.newBuilder().setRevision(RevisionBump.DEFAULT / 2);
    assertThat(
            cluster
                .client("new")
                .call(
                    "etcdserverpb.KV/Range",
                    skipped.setKey(ByteString.copyFromUtf8("old")).build(),
                    RangeResponse.getDefaultInstance())
                .status()
                .getDescription())
        .contains("compacted");
  }

  /** The former cluster still runs, and tells the member that it was removed. */
  @Test
  @Covers("R21")
  void aRemovedMemberServesItsDataAndTakesNewMembers() {
    cluster.found("a", "b");
    cluster.put("a", "old");
    cluster.lead("b"); // a leader always applies its own removal
    long id = cluster.id("b");
    cluster.remove(id, "b");
    cluster.put("a", "elsewhere");
    cluster.stop("b");

    cluster.start("b", FORCE);
    assertThat(cluster.members("b")).extracting(Member::getID).containsExactly(id);
    cluster.add("c", true, "b");
    cluster.stop("b");
    cluster.start("b"); // the replay keeps the old entries in memory, for the learner
    cluster.startAdded("c", "b");
    cluster.put("b", "new");

    TestCluster.until(() -> cluster.keys("c").contains("new"));
    assertThat(cluster.keys("c")).containsExactly("new", "old");
    assertThat(cluster.members("b")).extracting(Member::getName).containsOnly("b", "c");
  }

  /** By the old entries, a new member would count voters that the cluster no longer has. */
  @Test
  @Covers("R21")
  void aLearnerBecomesTheVoterAndANewMemberCanSucceedIt() {
    cluster.found("a");
    cluster.put("a", "old");
    cluster.join("learner", true, "a");
    cluster.add("lost", false, "a");
    long added = cluster.status("a").getRaftAppliedIndex();
    TestCluster.until(() -> cluster.status("learner").getRaftAppliedIndex() >= added);
    cluster.stop("learner");
    cluster.stop("a");

    cluster.start("learner", FORCE);
    assertThat(cluster.members("learner")).extracting(Member::getIsLearner).containsExactly(false);
    cluster.join("new", false, "learner");
    cluster.lead("new");
    cluster.remove(cluster.id("learner"), "new");
    cluster.stop("learner");

    cluster.put("new", "alone");
    assertThat(cluster.keys("new")).containsExactly("alone", "old");
  }
}
