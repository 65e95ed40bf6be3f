package io.mooring.api.storage.tck;

/**
 * The conformance kit of the storage SPI. The test class of an engine extends this class and names
 * its provider. It overrides {@link #crash} if a copy of the engine's files is not what a crash
 * would leave.
 *
 * <p>The test cases are grouped in superclasses: contract, compaction, keys, crashes, damage,
 * random sequences, concurrency, transfer.
 */
public abstract class MvccEngineTck extends TransferCases {}
