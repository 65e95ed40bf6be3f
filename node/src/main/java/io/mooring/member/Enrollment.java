package io.mooring.member;

import io.mooring.api.storage.MvccEngine;
import io.mooring.log.SegmentLog;
import io.mooring.member.bootstrap.Bootstrap;
import io.mooring.member.datadir.DataDirectory;
import io.mooring.member.datadir.DirectoryFile;
import io.mooring.member.datadir.Identity;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Ties a data directory to its cluster while {@link StorageOpener} opens it. Methods block, and
 * throw a {@link io.mooring.base.StartupException} if the directory may not be used.
 */
interface Enrollment {

  /**
   * What the enrollment has decided.
   *
   * @param forced whether this startup forced a new cluster
   */
  record Result(Bootstrap bootstrap, DirectoryFile file, boolean forced) {}

  /** Determines the identity of an empty directory, before anything is written to it. */
  Bootstrap begin();

  /**
   * Prepares or checks the opened files.
   *
   * @param owner null on first startup
   */
  Result complete(
      Bootstrap bootstrap,
      @Nullable Identity owner,
      DataDirectory directory,
      SegmentLog log,
      MvccEngine engine)
      throws IOException;
}
