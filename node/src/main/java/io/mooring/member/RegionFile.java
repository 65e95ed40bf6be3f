package io.mooring.member;

import io.mooring.api.error.EtcdError;
import io.mooring.api.internalpb.RegionStatus;
import io.mooring.api.internalpb.StoredRegions;
import io.mooring.eventloop.Loop;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DataFile;
import io.mooring.outage.RegionTracker;
import io.mooring.peer.DirectoryGuard;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the known regions, so that a cluster that restarts during a cut still knows the lost ones.
 * The file names the history that it belongs to, and is ignored after a recovery or a restore: the
 * regions that were lost then are not coming back.
 */
final class RegionFile implements RegionTracker.Storage {

  private static final Logger LOG = LoggerFactory.getLogger(RegionFile.class);

  private static final int FORMAT = 1;

  private final OpenedMember opened;
  private final DataDirectory directory;
  private final Path file;

  RegionFile(OpenedMember opened) {
    this.opened = opened;
    this.directory = opened.storage.directory();
    this.file = DataFile.REGIONS.in(directory.root());
  }

  /** Blocks. */
  @Override
  public List<RegionStatus> saved() {
    try {
      StoredRegions stored = StoredRegions.parseFrom(Files.readAllBytes(file));
      boolean applies = stored.getFormat() == FORMAT && stored.getHistory() == history();
      return applies ? stored.getRegionsList() : List.of();
    } catch (NoSuchFileException noRegions) {
      return List.of();
    } catch (IOException e) {
      LOG.warn("ignoring {}, so a lost region's instances may expire: {}", file, e.toString());
      return List.of();
    }
  }

  @Override
  public Future<?> save(Loop caller, List<RegionStatus> regions) {
    StoredRegions stored =
        StoredRegions.newBuilder()
            .setFormat(FORMAT)
            .setHistory(history())
            .addAllRegions(regions)
            .build();
    return opened
        .readers
        .submit(caller, () -> write(stored), EtcdError.TOO_MANY_REQUESTS)
        .expecting(written -> written);
  }

  private boolean write(StoredRegions stored) {
    try {
      directory.replace(file, stored.toByteArray());
      return true;
    } catch (IOException e) {
      LOG.debug("failed to save {}; will retry", file, e);
      return false;
    }
  }

  private long history() {
    return DirectoryGuard.recoveries(opened.storage.directoryFileWriter().ids()).stream()
        .reduce(31 * opened.info.clusterId() + opened.info.memberId(), Long::sum);
  }
}
