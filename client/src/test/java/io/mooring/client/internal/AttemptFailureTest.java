package io.mooring.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.Code;
import io.mooring.api.error.EtcdError;
import io.mooring.api.error.MooringError;
import io.mooring.api.error.WireError;
import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AttemptFailureTest {

  private static final Endpoint MEMBER = Endpoint.parse("a:1", false);

  private static AttemptFailure refusal(Code code, String text) {
    return AttemptFailure.of(MEMBER, new StatusException(code.number(), text), true);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.MATCH_ANY,
      names = {".*TIMEOUT.*", "STOPPED", "LEADER_CHANGED", "DEADLINE_EXCEEDED", "REQUEST_CANCELED"})
  void theseLeaveAWriteOpen(EtcdError error) {
    assertThat(refusal(error.code(), error.text()).mayBeApplied()).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = {"NO_LEADER", "TOO_MANY_REQUESTS", "PROPOSAL_DROPPED", "INVALID_TOKEN"})
  void afterTheseAWriteIsSentAgain(EtcdError error) {
    AttemptFailure failure = refusal(error.code(), error.text());
    assertThat(failure.mayBeApplied()).isFalse();
    assertThat(failure.remedy()).isNotEqualTo(AttemptFailure.Remedy.NONE);
  }

  @ParameterizedTest
  @EnumSource
  void mooringsOwnRefusalsPrecedeTheProposal(MooringError refusal) {
    WireError error = refusal.error("details");
    assertThat(refusal(error.code(), error.text()).mayBeApplied()).isFalse();
  }

  @Test
  void whatIsNotKnownToPrecedeTheProposalLeavesAWriteOpen() {
    assertThat(refusal(Code.INTERNAL, "something new").mayBeApplied()).isTrue();
    assertThat(
            refusal(
                    Code.RESOURCE_EXHAUSTED,
                    "mooring: the write was applied, but its response is too large")
                .mayBeApplied())
        .isTrue();
    assertThat(AttemptFailure.of(MEMBER, new IOException("reset"), true).mayBeApplied()).isTrue();
    assertThat(AttemptFailure.of(MEMBER, new IOException("reset"), false).mayBeApplied()).isFalse();
  }

  @Test
  void aMembersWordsCannotForgeALogLine() {
    assertThat(refusal(Code.UNKNOWN, "a\nb")).hasToString("http://a:1: a?b");
  }
}
