package io.mooring.admission;

import static io.mooring.machine.Commands.put;
import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.EtcdError;
import io.mooring.api.error.EtcdException;
import io.mooring.api.error.WireError;
import io.mooring.api.etcdserverpb.AlarmRequest.AlarmAction;
import io.mooring.api.etcdserverpb.AlarmType;
import io.mooring.api.internalpb.Command;
import io.mooring.api.testing.Covers;
import io.mooring.base.Budget.Priority;
import io.mooring.eventloop.Loop;
import io.mooring.machine.Outcome;
import io.mooring.raft.ClientWrite;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Writes with a priority pass the alarm NOSPACE, within bounds. */
class NoSpaceBypassTest extends AdmissionFixture {

  private static final Command SMALL = put("k", new byte[1], 0);

  private final List<Command> log = new ArrayList<>();

  /** Times for which another member raises its alarm right before a put. */
  private int interferences;

  @BeforeEach
  void fill() {
    open(heapEngine(), 1 << 30);
    apply(alarm(MEMBER, AlarmAction.ACTIVATE));
    apply(alarm(OTHER_MEMBER, AlarmAction.ACTIVATE));
  }

  @Override
  public Future<Outcome> propose(Loop caller, Command command, long deadlineNs) {
    if (command.hasPut() && interferences-- > 0) {
      apply(alarm(OTHER_MEMBER, AlarmAction.ACTIVATE));
    }
    log.add(command);
    return super.propose(caller, command, deadlineNs);
  }

  private static Command alarm(long memberId, AlarmAction action) {
    return SpaceAlarms.command(memberId, action);
  }

  /** Returns the refusal of a write, or null. */
  private WireError refusalOf(Command command, Priority priority) {
    ClientWrite write =
        new ClientWrite() {
          @Override
          public boolean isAbandoned() {
            return false;
          }
        };
    Future<Outcome> outcome = admission.propose(loop, command, Long.MAX_VALUE, write, priority);
    scheduler.runReady();
    return outcome.failed()
        ? ((EtcdException) outcome.cause()).error()
        : outcome.result().rejection();
  }

  @Test
  @Covers("G3")
  void aRemovalPassesInEntriesThatEveryReleaseAppliesAlike() {
    assertThat(refusalOf(SMALL, Priority.REMOVAL)).isNull();
    assertThat(log)
        .containsExactly(
            alarm(MEMBER, AlarmAction.DEACTIVATE),
            alarm(OTHER_MEMBER, AlarmAction.DEACTIVATE),
            SMALL,
            alarm(MEMBER, AlarmAction.ACTIVATE),
            alarm(OTHER_MEMBER, AlarmAction.ACTIVATE));
    assertThat(refusalOf(SMALL, Priority.ORDINARY)).isEqualTo(EtcdError.NO_SPACE);
  }

  @Test
  void anAlarmBetweenTheEntriesOnlyRepeatsTheWrite() {
    long revision = view().revision();
    interferences = 2;
    assertThat(refusalOf(SMALL, Priority.REMOVAL)).isNull();
    assertThat(view().revision()).isEqualTo(revision + 1);
    assertThat(view().alarms().list(AlarmType.NOSPACE)).hasSize(2);
  }

  @Test
  void recoveriesLeaveHalfOfTheReserveToRemovalsAndBothEnd() {
    assertThat(writesUntilRefused("a", Priority.RECOVERY)).isEqualTo(5);
    assertThat(writesUntilRefused("b", Priority.REMOVAL)).isEqualTo(5);

    apply(alarm(MEMBER, AlarmAction.DEACTIVATE));
    apply(alarm(OTHER_MEMBER, AlarmAction.DEACTIVATE));
    assertThat(admission.checkSpace(loop, 1, Priority.ORDINARY)).isNull();
    apply(alarm(MEMBER, AlarmAction.ACTIVATE));
    assertThat(writesUntilRefused("c", Priority.REMOVAL)).as("in the next alarm").isEqualTo(10);
  }

  private int writesUntilRefused(String prefix, Priority priority) {
    int count = 0;
    while (count < 100 && refusalOf(put(prefix + count, new byte[100_000], 0), priority) == null) {
      count++;
    }
    return count;
  }

  @Test
  void aDiskWithoutSpaceForDeletesHasNoReserve() {
    capacity.recordDiskMeasurement(0, true, 0);
    assertThat(refusalOf(SMALL, Priority.REMOVAL)).isEqualTo(EtcdError.NO_SPACE);
    assertThat(log).isEmpty();
  }

  @Test
  void theAlarmOfAnOperatorStays() {
    apply(alarm(77, AlarmAction.ACTIVATE));
    assertThat(refusalOf(SMALL, Priority.REMOVAL)).isEqualTo(EtcdError.NO_SPACE);
    assertThat(log).isEmpty();
  }
}
