package io.mooring.machine;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.UnknownFieldSet;
import io.mooring.api.internalpb.Command;
import org.junit.jupiter.api.Test;

class CommandCodecTest {
  @Test
  void anEntryWithTheDeepestUnknownFieldsOfEarlierReleasesDecodes() {
    UnknownFieldSet groups = UnknownFieldSet.getDefaultInstance();
    for (int depth = 0; depth < 600; depth++) {
      groups =
          UnknownFieldSet.newBuilder()
              .addField(15, UnknownFieldSet.Field.newBuilder().addGroup(groups).build())
              .build();
    }
    Command.Builder command = Commands.put("a", "1").toBuilder();
    command.getPutBuilder().setUnknownFields(groups);
    assertThat(CommandCodec.decode(Commands.data(command.build())).getPut().getKey().toStringUtf8())
        .isEqualTo("a");
  }
}
