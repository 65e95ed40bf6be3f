package io.mooring.sim;

import com.google.protobuf.ByteString;
import java.util.Random;
import java.util.concurrent.atomic.AtomicIntegerArray;

/**
 * The keys that the workload's clients use. When a list is full, its next generation replaces it.
 *
 * <pre>
 *   r/2            a register
 *   l/1/7          generation 7 of list 1
 *   l/1/7/c3-91    an element of that list; its value is the last part of the key, c3-91
 *   t/1            list 1's twin key, written in the same transaction as each of its elements
 * </pre>
 */
public final class KeySpace {

  private static final int REGISTERS = 5;
  private static final int LISTS = 3;

  /** Keeps lists short, because every read of a list returns all of its elements. */
  private static final int MAX_LIST_SIZE = 40;

  private final AtomicIntegerArray appended = new AtomicIntegerArray(LISTS);

  public String randomRegister(Random random) {
    return "r/" + random.nextInt(REGISTERS);
  }

  public int randomList(Random random) {
    return random.nextInt(LISTS);
  }

  /** Returns the current generation of a list, for reads. */
  public String generation(int list) {
    return "l/" + list + "/" + appended.get(list) / MAX_LIST_SIZE;
  }

  /** Returns the generation for the next append. */
  public String generationForAppend(int list) {
    return "l/" + list + "/" + appended.getAndIncrement(list) / MAX_LIST_SIZE;
  }

  public static String twin(int list) {
    return "t/" + list;
  }

  public static ByteString bytes(String text) {
    return ByteString.copyFromUtf8(text);
  }

  /** Returns the range end for a prefix. The empty prefix covers all keys. */
  public static ByteString prefixEnd(String prefix) {
    if (prefix.isEmpty()) {
      return ByteString.copyFrom(new byte[1]);
    }
    int last = prefix.length() - 1;
    return bytes(prefix.substring(0, last) + (char) (prefix.charAt(last) + 1));
  }
}
