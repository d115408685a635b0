package usual

import (
	"cmp"
	"slices"
)

// Times are in Unix seconds. A share is the fraction of payments that were stopped.
const (
	minuteSeconds = int64(60)
	hourSeconds   = 60 * minuteSeconds
	daySeconds    = 24 * hourSeconds
	weekSeconds   = 7 * daySeconds
	// cooldownSeconds is how long the per-minute share must stay below the limit before an unusual
	// period ends.
	cooldownSeconds = 5 * minuteSeconds
)

const (
	// A share is unusual if it is at least minFactor times last week's peak. See unusualThreshold
	// for the exact rule.
	minFactor = 3
	// minPayees is the minimum number of distinct payees with stopped payments in a rise. Many
	// stopped payments to a single merchant do not indicate a bad blacklist.
	minPayees = 20
	// minPayments is the minimum sample size for computing a share. Quiet hours are combined until
	// they reach it.
	minPayments = 100
	// minShare is the floor for the threshold. It applies even if nothing was stopped before.
	minShare = 0.001
	// minFirstDayShare replaces minShare during a node's first day, when it has not yet seen a full
	// daily cycle.
	minFirstDayShare = 0.5
)

type counts struct {
	Payments uint64 `json:"p"`
	Stopped  uint64 `json:"s,omitempty"`
}

func (c *counts) add(other counts) {
	c.Payments += other.Payments
	c.Stopped += other.Stopped
}

func (c counts) subtract(other counts) counts {
	return counts{c.Payments - other.Payments, c.Stopped - other.Stopped}
}

func (c counts) share() float64 {
	if c.Payments == 0 {
		return 0
	}
	return float64(c.Stopped) / float64(c.Payments)
}

// bucket holds the counts of one second or, for older data, of one minute.
type bucket struct {
	At int64 `json:"at"`
	counts
}

// recentBuckets holds the buckets of the last hour, oldest first.
type recentBuckets []bucket

// add appends the counts of the current second. It merges buckets older than two minutes into
// minute buckets, and drops buckets older than an hour.
func (h *recentBuckets) add(now int64, other counts) {
	var buckets recentBuckets
	for _, b := range append(*h, bucket{now, other}) {
		if b.At < now-2*minuteSeconds {
			b.At -= b.At % minuteSeconds
		}
		b.At = min(b.At, now) // in case the clock was set back
		if n := len(buckets); n > 0 && buckets[n-1].At >= b.At {
			buckets[n-1].add(b.counts)
		} else if b.At > now-hourSeconds {
			buckets = append(buckets, b)
		}
	}
	*h = buckets
}

// merge adds the buckets of another node.
func (h *recentBuckets) merge(other recentBuckets) {
	*h = append(*h, other...)
	slices.SortStableFunc(*h, func(a, b bucket) int { return cmp.Compare(a.At, b.At) })
}

// sumSince sums the buckets at or after from.
func (h recentBuckets) sumSince(from int64) (sum counts) {
	for _, b := range h {
		if b.At >= from {
			sum.add(b.counts)
		}
	}
	return sum
}

type hourBucket struct {
	start int64
	counts
}

// unusualPeriod is an interval during which an unusual share of payments was stopped.
type unusualPeriod struct {
	From  int64   `json:"from"`
	To    int64   `json:"to"`
	Limit float64 `json:"limit"` // threshold at which a share is unusual

	// CountsBefore and UsualShare describe the normal traffic before this period. findRise falls
	// back on them if the last week has too few payments outside unusual periods.
	CountsBefore counts  `json:"before,omitzero"`
	UsualShare   float64 `json:"usual,omitempty"`

	// Reason and Import identify the cause. If the cause is a bulk import into the blacklist,
	// Import is the ledger index at which it starts. Share is the fraction of payments being
	// stopped when the cause was found. It is reset to zero after a sustained drop below Limit.
	Reason string  `json:"reason,omitempty"`
	Import uint64  `json:"import,omitempty"`
	Share  float64 `json:"share,omitempty"`
}

func (period *unusualPeriod) isOver(now int64) bool {
	return now-period.To > cooldownSeconds || period.isNewNormal()
}

// isNewNormal reports whether the period has lasted so long that its share now counts as usual.
func (period *unusualPeriod) isNewNormal() bool { return period.To-period.From >= daySeconds }

// weekHistory holds an institution's hourly counts and unusual periods of the last week, oldest
// first.
type weekHistory struct {
	hours   []hourBucket
	periods []unusualPeriod
}

// newestPeriod returns the newest unusual period, or nil if there was none.
func (w *weekHistory) newestPeriod() *unusualPeriod {
	if len(w.periods) == 0 {
		return nil
	}
	return &w.periods[len(w.periods)-1]
}

// usualCounts sums the hours that ended by cutoff, skipping hours in unusual periods. maxShare is
// the highest share among the summed hours, or zero if they had too few payments.
func (w *weekHistory) usualCounts(cutoff int64) (total counts, maxShare float64) {
	var group counts
	for _, h := range slices.Backward(w.hours) {
		if h.start+hourSeconds > cutoff || slices.ContainsFunc(w.periods, func(period unusualPeriod) bool {
			return !period.isNewNormal() && period.From < h.start+hourSeconds && h.start <= period.To
		}) {
			continue
		}
		total.add(h.counts)
		if group.add(h.counts); group.Payments >= minPayments {
			maxShare, group = max(maxShare, group.share()), counts{}
		}
	}
	return total, maxShare
}

// rise describes a jump in the share of stopped payments. The embedded counts cover the time since
// startedAt.
type rise struct {
	startedAt int64
	counts
	baseline   counts  // usual payments before the rise
	usualShare float64 // highest hourly share before the rise
	limit      float64 // threshold at which a share is unusual
}

// findRise looks for a point in the last hour after which the share is unusual. If there are
// several, it picks the point where the shares before and after differ most clearly.
func (w *weekHistory) findRise(buckets recentBuckets, now int64) (best rise, ok bool) {
	from := now - hourSeconds + 1
	baseline, maxShare := w.usualCounts(from)
	if period := w.newestPeriod(); period != nil {
		from = max(from, period.To+1)
		if baseline.Payments < minPayments {
			baseline, maxShare = period.CountsBefore, period.UsualShare
		}
	}
	isFirstDay := len(w.hours) == 0 || now-w.hours[0].start < daySeconds
	total, beforeSplit, bestScore := buckets.sumSince(from), counts{}, 0.0
	for _, b := range buckets {
		if b.At < from {
			continue
		}
		usualShare, afterSplit := maxShare, total.subtract(beforeSplit)
		if beforeSplit.Payments >= minPayments {
			usualShare = max(usualShare, beforeSplit.share())
		}
		limit := unusualThreshold(usualShare, isFirstDay)
		if baseline.Payments >= minPayments && afterSplit.Stopped >= minPayees && afterSplit.share() >= limit {
			if score := measureSeparation(baseline, afterSplit); score > bestScore {
				best, ok, bestScore = rise{b.At, afterSplit, baseline, usualShare, limit}, true, score
			}
		}
		beforeSplit.add(b.counts)
		baseline.add(b.counts)
	}
	return best, ok
}

// measureSeparation returns the between-group sum of squares of a and b. It peaks when the groups
// are split at the moment the share changed.
func measureSeparation(a, b counts) float64 {
	n, m, difference := float64(a.Payments), float64(b.Payments), b.share()-a.share()
	return n * m / (n + m) * difference * difference
}

// unusualThreshold returns the lowest share that counts as unusual. This is normally minFactor
// times the usual share, but that could exceed 100%. So the threshold is capped at the point where
// half of the payments that usually pass are stopped.
func unusualThreshold(usualShare float64, isFirstDay bool) float64 {
	limit := max(minShare, min(minFactor*usualShare, (1+usualShare)/2))
	if isFirstDay {
		limit = max(limit, minFirstDayShare)
	}
	return limit
}
