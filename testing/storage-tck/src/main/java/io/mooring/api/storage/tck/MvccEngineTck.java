package io.mooring.api.storage.tck;

/**
 * The conformance kit for the storage SPI. To test an engine, extend this class and implement
 * {@link #provider}. Override {@link #crash} if copying the engine's files does not reproduce what
 * a crash would leave.
 *
 * <p>The test cases are grouped into superclasses by topic: contract, compaction, keys, crashes,
 * corruption, random sequences, concurrency and transfer.
 */
public abstract class MvccEngineTck extends TransferCases {}
