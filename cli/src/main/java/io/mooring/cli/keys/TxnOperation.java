package io.mooring.cli.keys;

import io.mooring.client.Op;
import io.mooring.client.TxnResult;
import io.vertx.core.json.JsonObject;
import java.util.function.Consumer;
import java.util.function.Function;

/** One request in {@code mooring txn}, with functions that output its result as JSON or as text. */
record TxnOperation<R>(Op<R> op, Function<R, JsonObject> toJson, Consumer<R> printer) {

  JsonObject json(TxnResult txn) {
    return toJson.apply(txn.result(op));
  }

  void print(TxnResult txn) {
    printer.accept(txn.result(op));
  }
}
