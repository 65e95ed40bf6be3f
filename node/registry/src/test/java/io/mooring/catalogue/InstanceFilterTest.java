package io.mooring.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.mooring.machine.mvcc.KeyRange;
import io.mooring.machine.mvcc.KeyRangeSet;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class InstanceFilterTest {

  private int permissionChecks;

  @Test
  void unreadableInstancesAreSkippedWithoutBeingVisited() {
    Keys keys = new Keys();
    for (int port = 1000; port < 2000; port++) {
      keys.register("pay", "h:" + port);
    }
    keys.put("/microservices/pay/k", "{'endpoints':['http://k']}");
    Service pay = keys.view().service(ServiceName.of("pay"));

    assertThat(idsOf(pay)).isEmpty();
    assertThat(idsOf(pay, "/services/cart/", "/services/shop/")).isEmpty();
    assertThat(idsOf(pay, "/microservices/", "/services/pay/h:1500", "/services/pay/h:1999"))
        .containsExactly("k", "h:1500", "h:1999");
    assertThat(permissionChecks).isLessThan(20);
    assertThat(idsOf(pay, "/services/pay/")).hasSize(1000);
  }

  private List<String> idsOf(Service service, String... readablePrefixes) {
    KeyRangeSet readable =
        KeyRangeSet.of(
            Stream.of(readablePrefixes)
                .map(prefix -> KeyRange.ofPrefix(ByteString.copyFromUtf8(prefix)))
                .toList());
    InstanceFilter.ReadAccess access =
        new InstanceFilter.ReadAccess() {
          @Override
          public boolean mayRead(KeyRange keys) {
            permissionChecks++;
            return readable.covers(keys);
          }

          @Override
          public byte[] nextReadable(byte[] key) {
            return readable.startAfter(key);
          }
        };
    List<String> ids = new ArrayList<>();
    InstanceFilter.of(access).forEach(service, instance -> ids.add(instance.id()));
    return ids;
  }
}
