package io.mooring.backup.bolt;

/**
 * The size of a database, as recorded in its first page.
 *
 * @param rootPage the root page of the tree of bucket names
 * @param pageCount the number of pages in the file
 */
public record BoltSize(long rootPage, long pageCount) {

  /** Returns the file size. */
  public long bytes() {
    return pageCount * TreeLayout.PAGE_BYTES;
  }
}
