package io.mooring.it.dialect.eureka;

import static io.mooring.it.dialect.eureka.Answer.CODE;
import static io.mooring.it.dialect.eureka.Call.Kind.CANCEL;
import static io.mooring.it.dialect.eureka.Call.Kind.DELETE_OVERRIDE;
import static io.mooring.it.dialect.eureka.Call.Kind.HEARTBEAT;
import static io.mooring.it.dialect.eureka.Call.Kind.REGISTER;
import static io.mooring.it.dialect.eureka.Call.Kind.SET_OVERRIDE;
import static io.mooring.it.dialect.eureka.Comparison.Write.AFTER;
import static io.mooring.it.dialect.eureka.Comparison.Write.OVERRIDE;
import static io.mooring.it.dialect.eureka.Comparison.Write.STATUS;
import static io.mooring.it.dialect.eureka.Comparison.Write.TIMESTAMP;

import io.mooring.it.dialect.KnownDifferences;
import io.mooring.it.dialect.eureka.Comparison.Read;
import io.mooring.it.dialect.eureka.Comparison.Write;
import java.util.List;
import java.util.Set;

/**
 * All that Mooring answers otherwise than Eureka. Each entry says at which path of which comparison
 * it occurs, and what the two servers have there. Any other difference is a bug.
 */
enum EurekaDifference implements KnownDifferences.Difference {

  // The form of answers.

  TIMES(
      "Heartbeats write nothing, and a repeated registration must not change the stored value.",
      "`lastRenewalTimestamp` and the other lease timestamps are those of the first registration") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      boolean isServersTime = path.endsWith("Timestamp") && !path.endsWith("/lastDirtyTimestamp");
      return isServersTime
          && !both.eureka().get(path).isEmpty()
          && !both.mooring().get(path).isEmpty();
    }
  },

  ACTION_TYPE(
      "JavaScript's client ignores ADDED for an instance that it has. Only deltas need the field.",
      "`MODIFIED` for any change to an existing instance, including a re-registration."
          + " Outside of deltas, it is always `ADDED`") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      return path.endsWith("/actionType")
          && (both.has(path, "ADDED", "MODIFIED") || both.has(path, "MODIFIED", "ADDED"));
    }
  },

  EMPTY_VALUES(
      "Clients send an absent field in three ways. Java's client loads a class that is named.",
      "Empty fields are omitted, and metadata does not name a Java class") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      boolean isEmptyField =
          !path.contains("/metadata/") && "\"\"".equals(both.eureka().fields().get(path));
      return !both.mooring().fields().containsKey(path)
          && (isEmptyField || path.endsWith("/metadata/@class"));
    }
  },

  STATUS_IN_XML(
      "Eureka contradicts its own lists there, for the sake of its first clients.",
      "The XML of one instance has its true status, where Eureka writes `DOWN`") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      boolean xml = both.eureka().get("/type").equals(Answer.XML);
      return xml
          && path.equals("/instance/status")
          && (both.has(path, "DOWN", "OUT_OF_SERVICE") || both.has(path, "DOWN", "STARTING"));
    }
  },

  DELTA_VERSION(
      "All members must give the same version for the same delta.",
      "`versions__delta` is the store's revision") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      return isDelta(both) && path.matches("/applications/versions_+delta");
    }
  },

  RESYNC(
      "Counts do not show a replaced instance, so a client that missed a delta would keep it.",
      "A delta has the hash code `RESYNC` when its client may have missed a change") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      return isDelta(both) && both.mooring().get(path).equals("RESYNC");
    }
  },

  VIP_CASE(
      "Spring ignores the case, and names from other protocols have any.",
      "VIP lookups are case-insensitive") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      if (!(both instanceof Read read) || !read.path().endsWith("vips/pay")) {
        return false;
      }
      String field = read.path().startsWith("s") ? "/secureVipAddress" : "/vipAddress";
      return both.mooring().fields().keySet().stream()
          .filter(key -> key.endsWith(field) && both.has(key, "", "Pay"))
          .map(key -> key.substring(0, key.length() - field.length()))
          .anyMatch(instance ->
              path.startsWith(instance)
                  || instance.startsWith(path.replaceFirst("/name$", ""))
                  || path.matches("/applications/apps_+hashcode"));
    }
  },

  GROUP_CASE(
      "Eureka changes the case in JSON and not in XML. Here the format does not count.",
      "`appGroupName` is always in upper case") {
    @Override
    boolean explainsForm(Comparison both, String path) {
      return path.endsWith("/appGroupName") && both.has(path, "shop", "SHOP");
    }
  },

  // Refusals.

  MALFORMED_CALL(
      "The fault is the caller's, and 500 would send it to its next URL.",
      "A malformed request gets 400, where Eureka may return 500") {
    @Override
    boolean explainsState(Write write, String path) {
      boolean unchangedAtEureka = write.eurekaKept(STATUS) && write.eurekaKept(TIMESTAMP);
      boolean badStatus =
          write.call().parameter("value").equals("away")
              || (write.is(SET_OVERRIDE) && write.call().parameter("value").isEmpty());
      // Eureka answers 200 to any registration in a batch.
      boolean badItem =
          write.is(REGISTER) && write.call().via() == Call.Via.BATCH && isRefusedByBoth(write);
      return path.equals(CODE)
          && write.mooring().get(CODE).equals("400")
          && unchangedAtEureka
          && (badStatus || badItem);
    }
  },

  PORT_OUT_OF_RANGE(
      "DNS and the other protocols need a real port.", "An enabled port must be from 0 to 65535") {
    @Override
    boolean explainsState(Write write, String path) {
      return write.call().document().encode().contains("70000") && wasRefused(write, path);
    }
  },

  TOO_LARGE("Each member keeps all instances in memory.", "about 28 KiB may be stored") {
    @Override
    boolean explainsState(Write write, String path) {
      return write.call().document().encode().length() > 28 << 10 && wasRefused(write, path);
    }
  },

  // Statuses.

  OWN_FAILURE_SHOWS(
      "If the override replaced the own status, its removal would send calls to a failed instance.",
      "If the instance reports `DOWN` or `STARTING`, that hides every override except `UP`") {
    @Override
    boolean explainsState(Write write, String path) {
      String value = write.call().parameter("value");
      return write.is(SET_OVERRIDE)
          && path.equals(STATUS)
          && !value.equals("UP")
          && write.eureka().get(STATUS).equals(value)
          && FAILED.contains(write.before().get(STATUS))
          && write.mooringKept(STATUS);
    }
  },

  REMOVAL_SHOWS_OWN_STATUS(
      "Eureka forgets the own status, and the instance gets no calls until it registers again.",
      "Removing an override shows the reported status immediately") {
    @Override
    boolean explainsState(Write write, String path) {
      boolean removes =
          (write.is(DELETE_OVERRIDE) || write.is(SET_OVERRIDE))
              && write.call().parameter("value").matches("UNKNOWN|");
      return removes && path.equals(STATUS) && write.eureka().get(STATUS).equals("UNKNOWN");
    }
  },

  UNKNOWN_IS_DOWN("The other protocols have no such status.", "`UNKNOWN` | `DOWN`") {
    @Override
    boolean explainsState(Write write, String path) {
      return write.is(REGISTER)
          && path.equals(STATUS)
          && write.sentStatus().equals("UNKNOWN")
          && write.has(STATUS, "UNKNOWN", "DOWN");
    }
  },

  OWN_OUT_OF_SERVICE(
      "In Eureka, an instance that has registered as OUT_OF_SERVICE is stuck there.",
      "An instance can change between `OUT_OF_SERVICE` and `UP` by registering again") {
    @Override
    boolean explainsState(Write write, String path) {
      return write.is(REGISTER)
          && path.equals(STATUS)
          && write.has(OVERRIDE, "UNKNOWN", "UNKNOWN")
          && READY.contains(write.before().get(STATUS))
          && READY.contains(write.sentStatus())
          && write.has(STATUS, write.before().get(STATUS), write.sentStatus());
    }
  },

  CALLS_ON_OWN_OUT_OF_SERVICE(
      "An operator's drain must outlast a registration as UP, and an undrain must do what it says.",
      "Status calls also work on an instance that has registered as `OUT_OF_SERVICE`") {
    @Override
    boolean explainsState(Write write, String path) {
      String value = write.call().parameter("value");
      boolean drains =
          write.is(SET_OVERRIDE) && path.equals(OVERRIDE) && value.equals("OUT_OF_SERVICE");
      boolean undrains = write.is(DELETE_OVERRIDE) && path.equals(STATUS);
      return (drains || undrains)
          && write.before().get(STATUS).equals("OUT_OF_SERVICE")
          && write.has(path, write.before().get(path), value);
    }
  },

  TIMESTAMP_STAYS(
      "A timestamp from another clock would make the instance's next registration look outdated.",
      "Status calls leave `lastDirtyTimestamp` as it is") {
    @Override
    boolean explainsState(Write write, String path) {
      return (write.is(SET_OVERRIDE) || write.is(DELETE_OVERRIDE))
          && path.equals(TIMESTAMP)
          && write.has(
              TIMESTAMP,
              write.call().parameter("lastDirtyTimestamp"),
              write.before().get(TIMESTAMP));
    }
  },

  // Peers.

  LATE_CANCEL(
      "It may be that of the process that used Eureka before, under the same id.",
      "A Eureka server cannot cancel an instance that has migrated to Mooring") {
    @Override
    boolean explainsState(Write write, String path) {
      return write.is(CANCEL)
          && write.call().isFromPeer()
          && !write.ofPeer()
          && !path.equals(CODE)
          && write.mooringKept(path);
    }
  },

  ECHO(
      "It is the document that Mooring has sent there, with another lease and new metadata.",
      "can change only its metadata") {
    @Override
    boolean explainsState(Write write, String path) {
      return write.is(REGISTER)
          && write.call().isFromPeer()
          && !write.ofPeer()
          && write.sentTimestamp().equals(write.before().get(TIMESTAMP))
          && path.startsWith(AFTER)
          && !path.startsWith(AFTER + "metadata/")
          && write.mooringKept(path);
    }
  },

  PEER_REPAIRS_OVERRIDE(
      "Eureka's servers do not repeat a status call that was lost.",
      "Replicated heartbeats and registrations repair a status or override update that was lost") {
    @Override
    boolean explainsState(Write write, String path) {
      if (!write.call().isFromPeer() || !write.ofPeer()) {
        return false;
      }
      if (write.is(HEARTBEAT)) {
        return !write.call().parameter("status").equals(write.before().get(STATUS))
            && write.has(CODE, "200", "404")
            && path.equals(CODE);
      }
      return write.is(REGISTER)
          && write.has(OVERRIDE, write.before().get(OVERRIDE), write.sentOverride())
          && followsOverride(write, path);
    }
  },

  OVERRIDE_FROM_HERE_HOLDS(
      "A peer's document is older than an override that was set or removed here a moment ago.",
      "An override set or removed in Mooring takes precedence until it has reached Eureka") {
    @Override
    boolean explainsState(Write write, String path) {
      if (!write.call().isFromPeer()) {
        return false;
      }
      if (write.is(HEARTBEAT)) {
        // The registration that follows 404 has the override, too.
        return path.equals(OVERRIDE)
            && write.has(CODE, "404", "404")
            && write.has(
                OVERRIDE, write.call().parameter("overriddenstatus"), write.before().get(OVERRIDE));
      }
      boolean showsPeersOverride = write.sentStatus().equals(write.sentOverride());
      return write.is(REGISTER)
          && write.mooringKept(OVERRIDE)
          && !write.mooring().get(OVERRIDE).equals(write.sentOverride())
          && (showsPeersOverride || write.eureka().get(OVERRIDE).equals(write.sentOverride()))
          && followsOverride(write, path);
    }
  };

  private static final Set<String> READY = Set.of("UP", "OUT_OF_SERVICE");
  private static final Set<String> FAILED = Set.of("DOWN", "STARTING");

  private final String reason;
  private final String inGuide;

  EurekaDifference(String reason, String inGuide) {
    this.reason = reason;
    this.inGuide = inGuide;
  }

  @Override
  public String reason() {
    return reason;
  }

  @Override
  public String inGuide() {
    return inGuide;
  }

  /** Returns whether it explains a difference between two answers that describe the same state. */
  boolean explainsForm(Comparison both, String path) {
    return false;
  }

  /** Returns whether it explains a difference after which the two states may differ. */
  boolean explainsState(Write write, String path) {
    return false;
  }

  private static boolean isDelta(Comparison both) {
    return both instanceof Read read && read.path().equals("apps/delta");
  }

  private static boolean isRefusedByBoth(Write write) {
    return !write.call().document().fieldNames().containsAll(List.of("ipAddr", "dataCenterInfo"))
        || write.call().document().getString("app").equals("OTHER");
  }

  private static boolean wasRefused(Write write, String path) {
    return write.mooring().get(CODE).equals("400")
        && (path.equals(CODE) || write.mooringKept(path));
  }

  /** Returns whether a path is the override, or the status that Mooring's override gives. */
  private static boolean followsOverride(Write write, String path) {
    String override = write.mooring().get(OVERRIDE);
    String own = write.sentStatus().equals(write.sentOverride()) ? "UP" : write.sentStatus();
    String expected = override.equals("UNKNOWN") || !READY.contains(own) ? own : override;
    return path.equals(OVERRIDE)
        || (path.equals(STATUS) && write.mooring().get(STATUS).equals(expected));
  }
}
