// Turns the counters that members report into rates and latencies of the whole cluster.

/** @typedef {{bounds: number[], counts: number[], seconds: number}} Durations the last bucket has no bound */
/** @typedef {{reads: Durations, writes: Durations, renewals: number, failed: number}} Traffic */
/** @typedef {{uptimeSeconds?: number, traffic?: Traffic}} Counters */
/** @typedef {Counters & {id: string}} Reading */
/** @typedef {Traffic & {seconds: number}} Step what a member has served in that time */

/**
 * @typedef {object} Point requests a second, and latencies in seconds; null where none is known
 * @property {number} time seconds since 1970
 * @property {number | null} [reads]
 * @property {number | null} [writes]
 * @property {number | null} [renewals]
 * @property {number | null} [failed]
 * @property {number | null} [readMean]
 * @property {number | null} [writeMean]
 * @property {number | null} [writeP99]
 */

const KEPT_SECONDS = 300;
/** Each point is an average over this time, so that a few requests make a curve and not spikes. */
const WINDOW_SECONDS = 5;
/** A longer time without a reading, as in a hidden tab, is a gap in the curves. */
const GAP_SECONDS = 10;

/** @param {number[]} numbers */
const sum = (numbers) => numbers.reduce((a, b) => a + b, 0);

/**
 * @param {Durations} now
 * @param {Durations} before
 * @returns {Durations}
 */
function since(now, before) {
  const counts = now.counts.map((count, i) => count - before.counts[i]);
  return { bounds: now.bounds, counts, seconds: now.seconds - before.seconds };
}

/** @param {Durations[]} all */
function mean(all) {
  const count = sum(all.flatMap(({ counts }) => counts));
  return count ? sum(all.map(({ seconds }) => seconds)) / count : null;
}

/**
 * Estimates a quantile within its bucket, as Prometheus does.
 *
 * @param {Durations[]} all
 * @param {number} share
 */
function quantile(all, share) {
  const { bounds } = all[0];
  const counts = all[0].counts.map((_, i) => sum(all.map((durations) => durations.counts[i])));
  let rank = share * sum(counts);
  for (const [i, count] of counts.entries()) {
    if (count > 0 && rank <= count) {
      const lower = bounds[i - 1] ?? 0;
      return lower + (((bounds[i] ?? lower) - lower) * rank) / count;
    }
    rank -= count;
  }
  return null;
}

/**
 * What a member has served between two readings; nothing if it has restarted or not answered.
 *
 * @param {Counters} now
 * @param {Counters | undefined} before
 * @returns {Step[]}
 */
function step({ uptimeSeconds = 0, traffic }, before) {
  const seconds = uptimeSeconds - (before?.uptimeSeconds ?? 0);
  if (!traffic || !before?.traffic || seconds <= 0) {
    return [];
  }
  return [
    {
      seconds,
      reads: since(traffic.reads, before.traffic.reads),
      writes: since(traffic.writes, before.traffic.writes),
      renewals: traffic.renewals - before.traffic.renewals,
      failed: traffic.failed - before.traffic.failed,
    },
  ];
}

/**
 * @param {Step[]} steps one for each member
 * @param {number} time
 * @returns {Point}
 */
function pointOf(steps, time) {
  const writes = steps.map((step) => step.writes);
  return {
    time,
    reads: sum(steps.map((step) => sum(step.reads.counts) / step.seconds)),
    writes: sum(steps.map((step) => sum(step.writes.counts) / step.seconds)),
    renewals: sum(steps.map((step) => step.renewals / step.seconds)),
    failed: sum(steps.map((step) => step.failed / step.seconds)),
    readMean: mean(steps.map((step) => step.reads)),
    writeMean: mean(writes),
    writeP99: quantile(writes, 0.99),
  };
}

/** The last five minutes. */
export class History {
  /** @type {Point[]} */
  points = [];
  /** @type {{time: number, members: Reading[]}[]} those of the window, and at least the last one */
  #readings = [];

  /**
   * Whether readings are missing, as when the page opens or its tab was hidden.
   *
   * @param {number} time seconds since 1970
   */
  hasGap(time) {
    return time - (this.#readings.at(-1)?.time ?? 0) > GAP_SECONDS;
  }

  /**
   * Begins again with the samples that the members have kept. Each member's traffic is placed by the
   * age of its own samples, since a member that was frozen has fewer of them.
   *
   * @param {Record<string, {samples: (Counters & {ageSeconds: number})[]}>} members by id, oldest sample first
   * @param {number} time seconds since 1970
   */
  recall(members, time) {
    this.points = [];
    for (let age = KEPT_SECONDS; age > 0; age -= WINDOW_SECONDS) {
      const steps = Object.values(members).flatMap(({ samples }) => {
        const older = samples.slice(0, -1).findLastIndex(({ ageSeconds }) => ageSeconds > age);
        return older < 0 ? [] : step(samples[older + 1], samples[older]);
      });
      if (steps.length > 0) this.points.push(pointOf(steps, time - age));
    }
    const newest = Object.entries(members).flatMap(([id, { samples }]) => samples.slice(-1).map((sample) => ({ id, ...sample })));
    this.#readings = [{ time, members: newest }];
  }

  /**
   * @param {Reading[]} members
   * @param {number} time seconds since 1970
   */
  add(members, time) {
    const last = this.#readings.at(-1);
    this.#readings = this.#readings.filter(
      (reading) => time - reading.time <= (reading === last ? GAP_SECONDS : WINDOW_SECONDS),
    );
    const earlier = this.#readings.flatMap((reading) => reading.members);
    const steps = members.flatMap((member) => step(member, earlier.find((old) => old.id === member.id && old.traffic)));
    this.#readings.push({ time, members });
    // A clock that was set back would leave points in the future.
    const kept = this.points.filter((point) => point.time > time - KEPT_SECONDS && point.time < time);
    if (steps.length === 0) {
      this.points = kept.length ? [...kept, { time }] : [];
      return;
    }
    this.points = [...kept, pointOf(steps, time)];
  }
}
