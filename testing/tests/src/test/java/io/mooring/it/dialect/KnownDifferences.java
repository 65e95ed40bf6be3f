package io.mooring.it.dialect;

import static org.assertj.core.api.Assertions.assertThat;

import io.mooring.testing.Sources;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Keeps the list of differences between a dialect and its real server true. The list is an enum. A
 * differential test reports each entry that it meets, and fails on any other difference.
 */
public final class KnownDifferences<D extends Enum<D> & KnownDifferences.Difference> {

  /** One way in which Mooring answers otherwise than the real server, on purpose. */
  public interface Difference {

    /** Returns what differs, and why it stays. */
    String reason();

    /** Returns the words with which the guide tells users of it. Line breaks do not count. */
    String inGuide();
  }

  private final Set<D> unseen;

  public KnownDifferences(Class<D> list) {
    this.unseen = EnumSet.allOf(list);
  }

  /** Records that the two servers have differed in this way. */
  public void occurred(D difference) {
    unseen.remove(difference);
  }

  /** Fails if the list has an entry that has not occurred. Call it after the last sequence. */
  public void assertAllOccurred() {
    assertThat(describe(unseen.stream()))
        .as("differences that no longer occur: remove them from the list and from the guide")
        .isEmpty();
  }

  /**
   * Fails if a guide lacks an entry of a list.
   *
   * @param guide its path from the root of the repository
   */
  public static <D extends Enum<D> & Difference> void assertInGuide(Class<D> list, String guide) {
    String text = inOneLine(Sources.read(Sources.root().resolve(guide)));
    Stream<D> missing =
        EnumSet.allOf(list).stream()
            .filter(one -> one.inGuide().isBlank() || !text.contains(inOneLine(one.inGuide())));
    assertThat(describe(missing)).as("differences that %s does not mention", guide).isEmpty();
  }

  private static List<String> describe(Stream<? extends Difference> differences) {
    return differences
        .map(one -> "%s (%s), in the guide: \"%s\"".formatted(one, one.reason(), one.inGuide()))
        .toList();
  }

  private static String inOneLine(String text) {
    return text.replaceAll("\\s+", " ");
  }
}
