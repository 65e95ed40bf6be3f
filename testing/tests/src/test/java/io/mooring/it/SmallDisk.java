package io.mooring.it;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.mooring.api.etcdserverpb.PutRequest;
import io.mooring.api.etcdserverpb.PutResponse;
import io.mooring.testing.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Gives a process an empty disk of its own, where Linux allows that, and fills it. */
public final class SmallDisk {

  private SmallDisk() {}

  /**
   * Wraps a command so that it sees the disk at a directory. The disk disappears when the command
   * ends.
   *
   * @param size as {@code mount} takes it, such as {@code 150m}
   */
  public static List<String> around(Path directory, String size, List<String> command) {
    List<String> all =
        new ArrayList<>(
            List.of(
                "unshare",
                "--user",
                "--map-root-user",
                "--mount",
                "sh",
                "-c",
                "mount -t tmpfs -o mode=700,size=" + size + " tmpfs \"$0\" && exec \"$@\"",
                directory.toString()));
    all.addAll(command);
    return all;
  }

  /** Puts a mebibyte under the key of a number. It is random, because engines compress. */
  public static Status putMebibyte(RawClient client, int number) {
    byte[] value = new byte[1 << 20];
    new Random(number).nextBytes(value);
    PutRequest put =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k" + number))
            .setValue(ByteString.copyFrom(value))
            .build();
    return client.call("etcdserverpb.KV/Put", put, PutResponse.getDefaultInstance()).status();
  }

  /** Returns whether this user can mount a disk at a directory. */
  public static boolean canMount(Path directory) throws InterruptedException {
    try {
      return new ProcessBuilder(around(directory, "1m", List.of("true"))).start().waitFor() == 0;
    } catch (IOException e) {
      return false;
    }
  }
}
