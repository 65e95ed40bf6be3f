package io.mooring.backup.bolt;

/**
 * The size of a database, which its first page states.
 *
 * @param rootPage page with the names of the buckets
 * @param pageCount number of pages of the file
 */
public record BoltSize(long rootPage, long pageCount) {

  /** Returns the length of the file. */
  public long bytes() {
    return pageCount * TreeLayout.PAGE_BYTES;
  }
}
