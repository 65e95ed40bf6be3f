package io.mooring.bench.load;

import io.netty.buffer.ByteBuf;

/** Operations that read keys. Every key and value of a reply is checked. */
final class Reads {

  private static final String RANGE = "/etcdserverpb.KV/Range";

  private static final int COUNT = 4 << 3;

  private Reads() {}

  /** A read of one key, or of neighbouring keys at once. */
  static class Range implements Operation {
    final KeySpace space;
    final int keys;
    private final boolean serializable;

    Range(KeySpace space, int keys, boolean serializable) {
      if (keys > space.count()) {
        throw new IllegalArgumentException(
            "a range of " + keys + " keys needs at least as many: --keys " + keys);
      }
      this.space = space;
      this.keys = keys;
      this.serializable = serializable;
    }

    @Override
    public String path(Exchange exchange) {
      return RANGE;
    }

    long firstKey(Exchange exchange) {
      // Aligned, as the instances of one service are, as long as there are several such ranges.
      return (long) exchange.pick(space.count() / keys) * keys;
    }

    @Override
    public void write(ByteBuf out, Exchange exchange) {
      long first = firstKey(exchange);
      Protobuf.writeBytesHeader(out, 1, KeySpace.KEY_BYTES);
      KeySpace.writeKey(out, first);
      if (keys > 1) {
        Protobuf.writeBytesHeader(out, 2, KeySpace.KEY_BYTES);
        KeySpace.writeKey(out, first + keys);
      }
      if (serializable) {
        Protobuf.writeNumber(out, 7, 1);
      }
    }

    @Override
    public void read(ByteBuf reply, Exchange exchange) {
      while (reply.isReadable()) {
        int tag = (int) Protobuf.readVarint(reply);
        if (tag == (2 << 3 | Protobuf.BYTES)) {
          keyValue(reply, exchange);
        } else if (tag == COUNT) {
          exchange.memory = Protobuf.readVarint(reply);
        } else {
          Protobuf.skip(reply, tag);
        }
      }
    }

    private void keyValue(ByteBuf reply, Exchange exchange) {
      int length = (int) Protobuf.readVarint(reply);
      int end = reply.readerIndex() + length;
      int keyAt = 0;
      int keyBytes = 0;
      int valueAt = 0;
      int valueBytes = 0;
      while (reply.readerIndex() < end) {
        int tag = (int) Protobuf.readVarint(reply);
        if (tag == (1 << 3 | Protobuf.BYTES)) {
          keyBytes = (int) Protobuf.readVarint(reply);
          keyAt = reply.readerIndex();
          reply.skipBytes(keyBytes);
        } else if (tag == (5 << 3 | Protobuf.BYTES)) {
          valueBytes = (int) Protobuf.readVarint(reply);
          valueAt = reply.readerIndex();
          reply.skipBytes(valueBytes);
        } else {
          Protobuf.skip(reply, tag);
        }
      }
      if (space.isRight(reply, keyAt, keyBytes, valueAt, valueBytes)) {
        exchange.found++;
      } else {
        exchange.wrong = "a key has the value of another";
      }
    }

    @Override
    public boolean complete(Exchange exchange) {
      if (exchange.found != keys && exchange.wrong == null) {
        exchange.wrong = "found " + exchange.found + " keys instead of " + keys;
      }
      return true;
    }
  }

  /** The first page of a list of all keys, with the count of all. */
  static final class Counted extends Range {
    Counted(KeySpace space, int keys) {
      super(space, keys, false);
    }

    @Override
    public void write(ByteBuf out, Exchange exchange) {
      writePage(out, 0, space.count(), keys);
    }

    @Override
    public boolean complete(Exchange exchange) {
      if (exchange.memory != space.count()) {
        exchange.wrong = "counted " + exchange.memory + " keys instead of " + space.count();
      }
      return super.complete(exchange);
    }
  }

  private static void writePage(ByteBuf out, long first, long end, int limit) {
    Protobuf.writeBytesHeader(out, 1, KeySpace.KEY_BYTES);
    KeySpace.writeKey(out, first);
    Protobuf.writeBytesHeader(out, 2, KeySpace.KEY_BYTES);
    KeySpace.writeKey(out, end);
    Protobuf.writeNumber(out, 3, limit);
  }

  /** A read of neighbouring keys in pages, as Kubernetes lists. */
  static final class Pages extends Range {
    Pages(KeySpace space, int keys) {
      super(space, keys, false);
    }

    @Override
    public void write(ByteBuf out, Exchange exchange) {
      long first = firstKey(exchange);
      writePage(out, first + (long) exchange.step * PAGE, first + keys, PAGE);
    }

    @Override
    public boolean complete(Exchange exchange) {
      int pages = exchange.step + 1;
      if (exchange.found < Math.min(keys, pages * PAGE)) {
        exchange.wrong = "found " + exchange.found + " keys on " + pages + " pages";
      }
      return exchange.found >= keys || exchange.wrong != null;
    }
  }

  /** A read of neighbouring keys that the server sends in parts; etcd has it from 3.7 on. */
  static final class Stream extends Range {
    Stream(KeySpace space, int keys) {
      super(space, keys, false);
    }

    @Override
    public String path(Exchange exchange) {
      return "/etcdserverpb.KV/RangeStream";
    }

    @Override
    public void read(ByteBuf reply, Exchange exchange) {
      while (reply.isReadable()) {
        int tag = (int) Protobuf.readVarint(reply);
        if (tag == (1 << 3 | Protobuf.BYTES)) {
          Protobuf.readVarint(reply);
          super.read(reply, exchange);
        } else {
          Protobuf.skip(reply, tag);
        }
      }
    }
  }
}
