package io.mooring.api.storage.ordered;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.api.storage.EngineConfig;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.PinRegistry;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Snapshot;
import io.mooring.api.storage.Version;
import io.mooring.api.storage.WriteBatch;
import io.mooring.api.storage.tck.Seeds;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The profile is no part of the format: releases that merge eagerly and lazily share stores. */
class ProfileChangeTest {

  private static final int KEYS = 200;

  @Test
  void eachProfileOpensWhatTheOtherHasLeftUnmerged() {
    Seeds.run(
        5,
        random -> {
          EngineConfig config =
              EngineConfig.of(
                  Path.of("profiles"),
                  cause -> {
                    throw cause;
                  },
                  new PinRegistry());
          HeapHarness disks = new HeapHarness(HeapHarness.tiny(), false);
          long[] modRevisions = new long[KEYS];
          for (int start = 0; start < 12; start++) {
            OrderedProfile profile = start % 2 == 0 ? HeapHarness.eager() : HeapHarness.tiny();
            try (OrderedEngine engine =
                OrderedEngine.openWithoutThread(
                    "heap", config, profile, disks.store(config.directory()))) {
              check(engine, modRevisions);
              for (int left = random.nextInt(300); left > 0; left--) {
                change(engine, random, modRevisions);
                if (random.nextInt(5) == 0) {
                  engine.write();
                }
              }
            }
          }
        });
  }

  private static void change(MvccEngine engine, Random random, long[] modRevisions) {
    int number = random.nextInt(KEYS);
    byte[] key = {(byte) number};
    long main = engine.state().revision() + 1;
    Revision at = new Revision(main, 0);
    WriteBatch batch = engine.begin();
    Version old = batch.latest(key, false);
    modRevisions[number] = main;
    if (old == null) {
      batch.put(at, key, main, 1, 0, new byte[20]);
    } else if (random.nextInt(3) == 0) {
      batch.delete(at, key);
      modRevisions[number] = 0;
    } else {
      batch.put(at, key, old.createRevision(), old.version() + 1, 0, new byte[20]);
    }
    batch.commit(main, 1, main, -1);
  }

  private static void check(MvccEngine engine, long[] modRevisions) {
    try (Snapshot snapshot = engine.snapshot()) {
      for (int number = 0; number < KEYS; number++) {
        Version found = snapshot.get(new byte[] {(byte) number}, Long.MAX_VALUE, true);
        assertThat(found == null ? 0 : found.modRevision()).isEqualTo(modRevisions[number]);
      }
    }
  }
}
