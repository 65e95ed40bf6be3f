package io.mooring.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.mooring.api.storage.EngineException;
import io.mooring.api.storage.EngineException.Kind;
import java.lang.reflect.Method;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.lmdbjava.Env;

/** The kind of a fault decides whether a member takes its store for damaged. */
class LmdbErrorsTest {

  private static final Path DIRECTORY = Path.of("store");

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    "MDB_PAGE_NOTFOUND, -30797, CORRUPT, the stored data is corrupted",
    "MDB_CORRUPTED, -30796, CORRUPT, the stored data is corrupted",
    "MDB_PANIC, -30795, IO, an earlier commit failed",
    "MDB_BAD_TXN, -30782, IO, must abort",
    "MDB_VERSION_MISMATCH, -30794, INCOMPATIBLE, version mismatch",
    "MDB_INVALID, -30793, IO, not a valid LMDB file",
    "MDB_MAP_FULL, -30792, FULL, map-bytes",
    "MDB_READERS_FULL, -30790, FULL, stop other processes",
    "ENOMEM, 12, IO, ulimit -v",
    "EACCES, 13, IO, Permission denied"
  })
  void aResultCodeHasItsKindAndAdvice(String name, int code, Kind kind, String advice)
      throws ReflectiveOperationException {
    EngineException fault = LmdbErrors.of(DIRECTORY, exceptionOf(code));

    assertThat(fault.kind()).as(name).isEqualTo(kind);
    assertThat(fault.getMessage())
        .startsWith("LMDB in store: ")
        .contains(advice)
        .doesNotContain("Platform constant");
  }

  @Test
  void aUseAfterCloseIsNoFaultOfTheDisk() {
    EngineException fault = LmdbErrors.of(DIRECTORY, new Env.AlreadyClosedException());

    assertThat(fault.kind()).isEqualTo(Kind.CLOSED);
    assertThat(fault).hasMessage("LMDB in store: used after close");
  }

  /** The binding has no public way to create these exceptions. */
  private static RuntimeException exceptionOf(int code) throws ReflectiveOperationException {
    Method check =
        Class.forName("org.lmdbjava.ResultCodeMapper").getDeclaredMethod("checkRc", int.class);
    check.setAccessible(true);
    return (RuntimeException) catchThrowable(() -> check.invoke(null, code)).getCause();
  }
}
