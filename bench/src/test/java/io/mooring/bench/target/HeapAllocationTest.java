package io.mooring.bench.target;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapAllocationTest {

  @Test
  void addsEdenToWhatAJvmHasCollectedFromIt() {
    String page =
        """
        jvm_memory_pool_allocated_bytes_total{pool="PS Eden Space"} 1.0E3
        jvm_memory_pool_allocated_bytes_total{pool="PS Old Gen"} 200.0
        jvm_memory_pool_used_bytes{pool="PS Eden Space"} 30.0
        jvm_memory_pool_used_bytes{pool="PS Old Gen"} 4.0
        """;
    assertThat(HeapAllocation.bytes(page)).isEqualTo(1_030);
  }

  @Test
  void readsTheCounterOfGo() {
    String page = "go_memstats_alloc_bytes 7\ngo_memstats_alloc_bytes_total 1.5e+06\n";
    assertThat(HeapAllocation.bytes(page)).isEqualTo(1_500_000);
  }

  @Test
  void isUnknownWithoutACounter() {
    assertThat(HeapAllocation.bytes("etcd_server_has_leader 1\n")).isNaN();
  }
}
