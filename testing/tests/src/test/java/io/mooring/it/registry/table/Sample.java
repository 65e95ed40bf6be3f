package io.mooring.it.registry.table;

import java.util.List;
import java.util.regex.Pattern;

/**
 * A row of the table: a call, what comes before it, and what it must achieve.
 *
 * @param conditional whether it is declined once another caller has made it
 * @param effect null for a read, and for a call whose answer says all
 */
record Sample(Kind kind, Call call, List<Call> steps, boolean conditional, Effect effect) {

  enum Kind {
    /** It changes nothing. A member that lags may not know its subject yet. */
    READ,
    /** It stores new data, which a full store may refuse. */
    WRITE,
    /** It removes, releases or renews, or changes a status. It works in a full store. */
    ESSENTIAL
  }

  /** Holds if the answer to a read has a pattern, or else if it has not. */
  record Effect(Call read, String pattern, boolean present) {

    static Effect shows(Call read, String pattern) {
      return new Effect(read, pattern, true);
    }

    static Effect lacks(Call read, String pattern) {
      return new Effect(read, pattern, false);
    }

    boolean holdsFor(Answer answer) {
      boolean found = Pattern.compile(pattern.replace('\'', '"')).matcher(answer.text()).find();
      return !answer.isFailed() && found == present;
    }
  }

  static Sample read(Call call) {
    return new Sample(Kind.READ, call, List.of(), false, null);
  }

  static Sample write(Call call) {
    return new Sample(Kind.WRITE, call, List.of(), false, null);
  }

  static Sample essential(Call call) {
    return new Sample(Kind.ESSENTIAL, call, List.of(), false, null);
  }

  /** A member that lags misses the last of these calls. */
  Sample after(Call... earlier) {
    return new Sample(kind, call, List.of(earlier), conditional, effect);
  }

  Sample onlyOnce() {
    return new Sample(kind, call, steps, true, effect);
  }

  Sample then(Effect expected) {
    return new Sample(kind, call, steps, conditional, expected);
  }

  @Override
  public String toString() {
    return call + (steps.isEmpty() ? "" : ", after " + steps.get(steps.size() - 1));
  }
}
