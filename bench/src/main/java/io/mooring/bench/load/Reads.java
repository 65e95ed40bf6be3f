package io.mooring.bench.load;

import com.google.protobuf.CodedInputStream;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.util.function.LongToIntFunction;

/** Read operations. Every key and value in a response is verified. */
final class Reads {

  private static final String RANGE = "/etcdserverpb.KV/Range";

  private static final int KEY_VALUES_TAG = 2 << 3 | Protobuf.BYTES;
  private static final int COUNT_TAG = 4 << 3;
  private static final int KEY_TAG = 1 << 3 | Protobuf.BYTES;
  private static final int VALUE_TAG = 5 << 3 | Protobuf.BYTES;

  private Reads() {}

  /** Reads one key, or a range of adjacent keys in one request. */
  static class Range implements Operation {
    final KeySpace space;
    final int keys;
    private final boolean serializable;
    private final LongToIntFunction rangeChooser;

    Range(KeySpace space, int keys, boolean serializable) {
      if (keys > space.count()) {
        throw new IllegalArgumentException(
            "a range of %s keys needs a store with at least that many: %s"
                .formatted(
                    keys,
                    space.data() instanceof BackupData
                        ? "the backup has " + space.count()
                        : "use --keys " + keys));
      }
      this.space = space;
      this.keys = keys;
      this.serializable = serializable;
      this.rangeChooser = space.distribution().chooser(space.count() / keys);
    }

    @Override
    public String path(OperationState state) {
      return RANGE;
    }

    int firstKey(OperationState state) {
      // Ranges start at multiples of their size, so they are disjoint, like the instances of
      // different services.
      return rangeChooser.applyAsInt(state.random) * keys;
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      int first = firstKey(state);
      space.writeKey(out, 1, first);
      if (keys > 1) {
        space.writeKey(out, 2, first + keys);
      }
      if (serializable) {
        Protobuf.writeNumber(out, 7, 1);
      }
    }

    /** Parses from an array, because a {@link ByteBuf} checks its state on every byte. */
    @Override
    public void read(ByteBuf reply, OperationState state) {
      int length = reply.readableBytes();
      boolean shared = reply.hasArray();
      byte[] bytes = shared ? reply.array() : ByteBufUtil.getBytes(reply);
      int start = shared ? reply.arrayOffset() + reply.readerIndex() : 0;
      CodedInputStream in = CodedInputStream.newInstance(bytes, start, length);
      int first = firstKey(state);
      try {
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
          switch (tag) {
            case KEY_VALUES_TAG -> readKeyValue(in, bytes, start, first + state.foundKeys, state);
            case COUNT_TAG -> state.carriedValue = in.readInt64();
            default -> in.skipField(tag);
          }
        }
      } catch (IOException e) {
        state.error = "cannot decode a response";
      }
      reply.skipBytes(length);
    }

    /**
     * Verifies the next key-value pair against the key at {@code index}. The stream's position 0
     * corresponds to {@code bytes[start]}.
     */
    private void readKeyValue(
        CodedInputStream in, byte[] bytes, int start, int index, OperationState state)
        throws IOException {
      int length = in.readRawVarint32();
      int end = in.getTotalBytesRead() + length;
      int keyAt = 0;
      int keyBytes = 0;
      int valueAt = 0;
      int valueBytes = 0;
      while (in.getTotalBytesRead() < end) {
        int tag = in.readRawVarint32();
        if (tag == KEY_TAG) {
          keyBytes = in.readRawVarint32();
          keyAt = start + in.getTotalBytesRead();
          in.skipRawBytes(keyBytes);
        } else if (tag == VALUE_TAG) {
          valueBytes = in.readRawVarint32();
          valueAt = start + in.getTotalBytesRead();
          in.skipRawBytes(valueBytes);
        } else {
          in.skipField(tag);
        }
      }
      if (space.data().isCorrect(index, bytes, keyAt, keyBytes, valueAt, valueBytes)) {
        state.foundKeys++;
      } else {
        state.error = "a key has another key's value";
      }
    }

    @Override
    public boolean finishStep(OperationState state) {
      if (state.foundKeys != keys && state.error == null) {
        state.error = "found " + state.foundKeys + " keys instead of " + keys;
      }
      return true;
    }
  }

  /** Reads the first page of a list of all keys, with the total key count. */
  static final class Counted extends Range {
    Counted(KeySpace space, int keys) {
      super(space, keys, false);
    }

    @Override
    int firstKey(OperationState state) {
      return 0;
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      writePage(out, space, 0, space.count(), keys);
    }

    @Override
    public boolean finishStep(OperationState state) {
      if (state.carriedValue != space.count()) {
        state.error = "counted " + state.carriedValue + " keys instead of " + space.count();
      }
      return super.finishStep(state);
    }
  }

  private static void writePage(ByteBuf out, KeySpace space, int first, int end, int limit) {
    space.writeKey(out, 1, first);
    space.writeKey(out, 2, end);
    Protobuf.writeNumber(out, 3, limit);
  }

  /** Reads adjacent keys in pages, as Kubernetes does for lists. */
  static final class Pages extends Range {
    Pages(KeySpace space, int keys) {
      super(space, keys, false);
    }

    @Override
    public void write(ByteBuf out, OperationState state) {
      int first = firstKey(state);
      writePage(out, space, first + state.step * PAGE_KEYS, first + keys, PAGE_KEYS);
    }

    @Override
    public boolean finishStep(OperationState state) {
      int pages = state.step + 1;
      if (state.foundKeys < Math.min(keys, pages * PAGE_KEYS)) {
        state.error = "found " + state.foundKeys + " keys on " + pages + " pages";
      }
      return state.foundKeys >= keys || state.error != null;
    }
  }

  /** Reads adjacent keys with {@code RangeStream}, which etcd supports since 3.7. */
  static final class Stream extends Range {
    Stream(KeySpace space, int keys) {
      super(space, keys, false);
    }

    @Override
    public String path(OperationState state) {
      return "/etcdserverpb.KV/RangeStream";
    }

    @Override
    public void read(ByteBuf reply, OperationState state) {
      if (Protobuf.seek(reply, 1 << 3 | Protobuf.BYTES, reply.writerIndex())) {
        Protobuf.readVarint(reply);
        super.read(reply, state);
      }
    }
  }
}
