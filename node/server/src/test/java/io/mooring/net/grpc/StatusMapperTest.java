package io.mooring.net.grpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.error.Code;
import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import org.junit.jupiter.api.Test;

class StatusMapperTest {

  /** Clients repeat a read after UNAVAILABLE, and not after UNKNOWN. */
  @Test
  void aReadOfAReplacedEngineMayBeRepeated() {
    assertThat(codeOf(Kind.CLOSED)).isEqualTo(Code.UNAVAILABLE);
    assertThat(codeOf(Kind.IO)).isEqualTo(Code.UNKNOWN);
  }

  private static Code codeOf(Kind kind) {
    EngineException fault = new EngineException(kind, "planted", null);
    return StatusMapper.errorOf(fault, "/etcdserverpb.KV/Range").code();
  }
}
