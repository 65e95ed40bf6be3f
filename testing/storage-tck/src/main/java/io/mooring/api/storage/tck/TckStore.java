package io.mooring.api.storage.tck;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.mooring.api.storage.EngineState;
import io.mooring.api.storage.MvccEngine;
import io.mooring.api.storage.Revision;
import io.mooring.api.storage.Table;
import io.mooring.api.storage.WriteBatch;

/** Pairs an engine with a {@link ReferenceModel}, and applies every change to both. */
public final class TckStore {

  private MvccEngine engine;
  private final ReferenceModel model;
  private WriteBatch batch;
  private long main;
  private int sub;

  /** Creates a store from an engine and a model that have the same content. */
  public TckStore(MvccEngine engine, ReferenceModel model) {
    this.engine = engine;
    this.model = model;
    this.main = model.last().revision();
    this.sub = 0;
  }

  /** Returns the engine under test. */
  public MvccEngine engine() {
    return engine;
  }

  /** Returns the reference model. */
  public ReferenceModel model() {
    return model;
  }

  /** Switches to a reopened engine, and truncates the model to the commits that survived. */
  public void reopened(MvccEngine reopened) {
    engine = reopened;
    model.truncateTo(reopened.state().appliedIndex());
    batch = null;
    main = model.last().revision();
  }

  /** Returns the open batch, beginning one if necessary. */
  public WriteBatch batch() {
    if (batch == null) {
      batch = engine.begin();
    }
    return batch;
  }

  /** Returns the current main revision, including uncommitted changes. */
  public long revision() {
    return main;
  }

  /** Starts the next main revision. */
  public TckStore next() {
    main++;
    sub = 0;
    return this;
  }

  /** Raises the main revision without a change. */
  public TckStore skip(long revisions) {
    main += revisions;
    return this;
  }

  /** Puts a key in the current main revision. */
  public TckStore put(byte[] key, long leaseId, byte[] payload) {
    Revision at = new Revision(main, sub++);
    ReferenceModel.Change change = model.put(at, key, leaseId, payload);
    batch().put(at, key, change.createRevision(), change.version(), leaseId, payload);
    return this;
  }

  /** Puts a key in a new main revision. */
  public TckStore put(String key, String payload) {
    return next().put(bytes(key), 0, bytes(payload));
  }

  /** Deletes a key in the current main revision. */
  public TckStore delete(byte[] key) {
    Revision at = new Revision(main, sub++);
    model.delete(at, key);
    batch().delete(at, key);
    return this;
  }

  /** Deletes a key in a new main revision. */
  public TckStore delete(String key) {
    return next().delete(bytes(key));
  }

  /** Writes a table row. */
  public TckStore row(Table table, byte[] key, byte[] value) {
    model.table(table).put(key, value);
    batch().tablePut(table, key, value);
    return this;
  }

  /** Removes a table row. */
  public TckStore noRow(Table table, byte[] key) {
    model.table(table).remove(key);
    batch().tableDelete(table, key);
    return this;
  }

  /** Commits the batch as the next log entry. */
  public EngineState commit() {
    return commit(model.last().compactRevision());
  }

  /** Commits the batch as the next log entry and raises the compact revision. */
  public EngineState commit(long compactRevision) {
    long index = model.last().appliedIndex() + 1;
    long term = 1 + index / 100;
    EngineState state = batch().commit(index, term, main, compactRevision);
    model.commit(index, term, main, compactRevision);
    batch = null;
    return state;
  }

  /** Encodes text as UTF-8, for use as a key or payload. */
  public static byte[] bytes(String text) {
    return text.getBytes(UTF_8);
  }
}
