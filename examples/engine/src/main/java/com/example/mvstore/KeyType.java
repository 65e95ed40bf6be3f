package com.example.mvstore;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.h2.mvstore.WriteBuffer;
import org.h2.mvstore.type.BasicDataType;
import org.h2.mvstore.type.ByteArrayDataType;

/** Byte arrays in the order that Mooring needs: unsigned. */
final class KeyType extends BasicDataType<byte[]> {

  @Override
  public int compare(byte[] left, byte[] right) {
    return Arrays.compareUnsigned(left, right);
  }

  @Override
  public int getMemory(byte[] key) {
    return ByteArrayDataType.INSTANCE.getMemory(key);
  }

  @Override
  public void write(WriteBuffer out, byte[] key) {
    ByteArrayDataType.INSTANCE.write(out, key);
  }

  @Override
  public byte[] read(ByteBuffer in) {
    return ByteArrayDataType.INSTANCE.read(in);
  }

  @Override
  public byte[][] createStorage(int size) {
    return new byte[size][];
  }
}
