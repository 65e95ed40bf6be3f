package io.mooring.cli.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.cli.snapshot.BackupDirectory.Retention;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which backups a new one displaces. The backup of an hour has that hour as its revision. */
class BackupDirectoryTest {

  private static final byte[] PAGES = new byte[512];
  private static final long FILE_BYTES = PAGES.length + 32;
  private static final Retention ALL = new Retention(100, 0);

  @TempDir Path directory;

  private BackupDirectory at(int hour) {
    Instant time = Instant.parse("2030-01-01T00:00:00Z").plus(Duration.ofHours(hour));
    return new BackupDirectory(directory, 1, time, hour);
  }

  private Path save(int hour) throws Exception {
    Path file = Files.write(at(hour).newFile(), PAGES);
    byte[] hash = MessageDigest.getInstance("SHA-256").digest(PAGES);
    return Files.write(file, hash, StandardOpenOption.APPEND);
  }

  private Path saveDamaged(int hour) throws IOException {
    return Files.write(at(hour).newFile(), new byte[(int) FILE_BYTES]);
  }

  @Test
  void theLastBackupOfEachDayOutlastsTheHourlyOnes() throws Exception {
    int now = 4 * 24 + 1;
    for (int hour = 0; hour <= now; hour++) {
      save(hour);
      for (Path surplus : at(hour).exceedingRetention(new Retention(3, 4))) {
        Files.delete(surplus);
      }
    }
    List<String> expected = new ArrayList<>();
    for (int hour : new int[] {47, 71, 95, 96, now}) {
      expected.add(at(hour).newFile().getFileName().toString());
    }
    assertThat(directory.toFile().list()).containsExactlyInAnyOrderElementsOf(expected);
  }

  @Test
  void roomIsMadeWithTheSurplusAndThenWithTheOldest() throws Exception {
    Path daily = save(23);
    Path surplus = save(24);
    save(25);
    save(26);
    Retention retention = new Retention(3, 2);
    assertThat(at(27).selectToFreeSpace(1, retention)).containsExactly(surplus);
    assertThat(at(27).selectToFreeSpace(FILE_BYTES + 1, retention)).containsExactly(surplus, daily);
  }

  @Test
  void theLastGoodBackupStaysEvenIfNewerOnesAreDamaged() throws Exception {
    Path oldest = save(1);
    save(2);
    Path damaged = saveDamaged(3);
    save(9); // of a cluster that has had a higher revision
    assertThat(at(4).selectToFreeSpace(2 * FILE_BYTES, ALL)).containsExactly(oldest, damaged);
    assertThat(at(4).selectToFreeSpace(2 * FILE_BYTES + 1, ALL)).isEmpty();
  }

  @Test
  void theNewestStaysIfNoneCanBeVerified() throws Exception {
    assertThat(at(3).selectToFreeSpace(1, ALL)).isEmpty();
    saveDamaged(1);
    assertThat(at(3).selectToFreeSpace(1, new Retention(1, 0))).isEmpty();
  }
}
