package io.mooring.loadclient;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;

/**
 * Generates records like those that a member stores for Eureka instances running in Kubernetes.
 * They share field names, repeat an address and a name several times, and contain a few random IDs.
 * That determines how well they compress: in 4 KiB blocks, to about a third with LZ4 and a quarter
 * with zstd.
 */
public final class EurekaRecords {

  /** The size of each record. Shorter ones are padded with spaces. */
  public static final int BYTES = 840;

  private static final List<String> SUBJECTS =
      List.of("order", "cart", "price", "stock", "user", "search", "mail", "tax", "ship", "pay");
  private static final List<String> ROLES = List.of("api", "web", "sync", "feed", "edge", "job");

  /** The characters that Kubernetes uses in pod name suffixes. */
  private static final String POD_ALPHABET = "bcdfghjklmnpqrstvwxz2456789";

  private static final long MIN_TIMESTAMP_MS = 1_760_000_000_000L;
  private static final long MONTH_MS = 30L * 24 * 3_600 * 1_000;

  private EurekaRecords() {}

  /** Fills an array with consecutive records. The last one may be truncated. */
  public static void fill(byte[] pool, SplittableRandom random) {
    for (int at = 0; at < pool.length; at += BYTES) {
      String record = next(random);
      byte[] padded =
          (record + " ".repeat(BYTES - record.length())).getBytes(StandardCharsets.US_ASCII);
      System.arraycopy(padded, 0, pool, at, Math.min(BYTES, pool.length - at));
    }
  }

  private static String next(SplittableRandom random) {
    String service = oneOf(SUBJECTS, random) + "-" + oneOf(ROLES, random);
    String pod = podSuffix(9, random) + "-" + podSuffix(5, random);
    String address =
        "10." + (40 + random.nextInt(4)) + "." + random.nextInt(256) + "." + random.nextInt(256);
    int port = 8080 + random.nextInt(4);
    String version = "2." + random.nextInt(20) + "." + random.nextInt(4);
    return String.format(
        Locale.ROOT,
        """
        {"id":"%1$s-%2$s:%4$s","name":"%1$s","version":"%5$s","endpoints":["http://%3$s:%4$s"],\
        "metadata":{"zone":"eu-west-1%6$s","commit":"%9$08x"},\
        "Addr":"%3$s:%4$s","since":%10$s,"via":"eureka",\
        "details":{"instanceId":"%1$s-%2$s:%4$s","hostName":"%3$s","app":"%7$s","ipAddr":"%3$s",\
        "port":{"$":%4$s,"@enabled":"true"},"securePort":{"$":443,"@enabled":"false"},\
        "dataCenterInfo":{"@class":"com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo",\
        "name":"MyOwn"},"leaseInfo":{"renewalIntervalInSecs":30,"durationInSecs":90},\
        "homePageUrl":"http://%3$s:%4$s/","statusPageUrl":"http://%3$s:%4$s/actuator/info",\
        "healthCheckUrl":"http://%3$s:%4$s/actuator/health","vipAddress":"%1$s",\
        "lastDirtyTimestamp":"%8$s"}}\
        """,
        service,
        pod,
        address,
        port,
        version,
        oneOf(List.of("a", "b", "c"), random),
        service.toUpperCase(Locale.ROOT),
        MIN_TIMESTAMP_MS + random.nextLong(MONTH_MS),
        random.nextInt(),
        MIN_TIMESTAMP_MS + random.nextLong(MONTH_MS));
  }

  private static String oneOf(List<String> words, SplittableRandom random) {
    return words.get(random.nextInt(words.size()));
  }

  private static String podSuffix(int length, SplittableRandom random) {
    StringBuilder suffix = new StringBuilder(length);
    for (int i = 0; i < length; i++) {
      suffix.append(POD_ALPHABET.charAt(random.nextInt(POD_ALPHABET.length())));
    }
    return suffix.toString();
  }
}
