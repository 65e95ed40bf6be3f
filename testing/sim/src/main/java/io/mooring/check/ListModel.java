package io.mooring.check;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Models a list. Each append puts a new key under a prefix, and a read returns the keys under that
 * prefix in mod revision order.
 */
final class ListModel implements ObjectModel<ListModel.State> {

  /**
   * An immutable linked list, in which an append shares all earlier elements.
   *
   * @param size the number of elements
   * @param last the newest element; null if the list is empty
   * @param before the list without its newest element; null if the list is empty
   * @param hash the hash of all elements
   */
  record State(int size, @Nullable Version last, @Nullable State before, int hash) {

    State append(Version element) {
      return new State(size + 1, element, this, 31 * hash + element.hashCode());
    }

    boolean matches(List<Version> elements) {
      State at = this;
      int i = elements.size();
      boolean same = i == size;
      while (same && at.before != null) {
        same = elements.get(--i).equals(at.last);
        at = at.before;
      }
      return same;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      if (!(other instanceof State that) || that.hash != hash || that.size != size) {
        return false;
      }
      State a = this;
      State b = that;
      while (a != b && a.last != null && a.last.equals(b.last)) {
        if (a.before == null || b.before == null) {
          return a.before == b.before;
        }
        a = a.before;
        b = b.before;
      }
      return a == b || (a.last == null && b.last == null);
    }

    @Override
    public int hashCode() {
      return hash;
    }
  }

  @Override
  public State initial() {
    return new State(0, null, null, 1);
  }

  @Override
  public @Nullable State step(State state, Operation operation) {
    return switch (operation.kind()) {
      case GET ->
          operation.observed() == null || state.matches(operation.observed()) ? state : null;
      case APPEND -> {
        if (operation.value() == null) {
          throw new IllegalArgumentException("append without a value: " + operation);
        }
        State next = state.append(new Version(operation.value(), operation.revision()));
        yield operation.observed() == null || next.matches(operation.observed()) ? next : null;
      }
      case PUT, CAS, DELETE ->
          throw new IllegalArgumentException("not a list operation: " + operation);
    };
  }
}
