package usual

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/node/base/shared"
)

// Record ID prefixes. The prefix is followed by INSTITUTION/NODE, except that IDs with periodsPrefix
// omit the node.
const (
	recentPrefix  = "recent/" // holds recentBuckets
	hourPrefix    = "hour/"   // holds answerCounts; the ID ends with the start of the hour
	stopsPrefix   = "stops/"  // holds a sample of recently stopped payments
	periodsPrefix = "spells/" // holds a []unusualPeriod
)

func (k *Keeper) readRecord(id string, dst any) error {
	r, ok := k.records.Get(id)
	if !ok {
		return nil
	}
	return decode(&r, dst)
}

func decode(r *shared.Record, dst any) error {
	if err := json.Unmarshal([]byte(r.Value), dst); err != nil {
		return fmt.Errorf("%s: %w", r.ID, err)
	}
	return nil
}

// encodeRecord returns a JSON record. Its expiry time is the end of the current hour plus retention,
// which is in seconds.
func encodeRecord(id string, value any, now, retention int64) shared.Record {
	data, err := json.Marshal(value)
	if err != nil {
		panic(err) // numbers and strings always marshal
	}
	return shared.Record{ID: id, Value: string(data), EndsAt: 1000 * (now - now%hourSeconds + hourSeconds + retention)}
}

// save writes the counts to disk. They are replicated to the institution's other nodes within a
// second.
func (k *Keeper) save(institution string, now int64) error {
	k.countsLock.Lock()
	defer k.countsLock.Unlock()
	unsaved, node := k.unsaved[institution], "/"+k.ID.String()
	if unsaved == (answerCounts{}) {
		return nil
	}
	id := hourPrefix + institution + node + "/" + strconv.FormatInt(now-now%hourSeconds, 10)
	var sum answerCounts
	if err := k.readRecord(id, &sum); err != nil {
		return err
	}
	for advice, n := range unsaved {
		sum[advice] += n
	}
	if err := k.records.Put(encodeRecord(id, sum, now, weekSeconds), encodeRecord(recentPrefix+institution+node, k.lastHourByInstitution[institution], now, hourSeconds)); err != nil {
		return err
	}
	delete(k.unsaved, institution)
	return nil
}

// history holds an institution's counts for the last week and the last hour, summed over all its
// nodes.
type history struct {
	weekHistory
	recent         recentBuckets
	stoppedByPayee map[uint64]stoppedPayment
}

func (hist *history) addStoppedPayments(stoppedPayments []stoppedPayment) {
	for _, s := range stoppedPayments {
		if s.At >= hist.stoppedByPayee[s.Payee].At {
			hist.stoppedByPayee[s.Payee] = s
		}
	}
}

// addHour adds one node's counts for the hour that starts at hourStart.
func (hist *history) addHour(hourStart int64, a *answerCounts) {
	i, exists := slices.BinarySearchFunc(hist.hours, hourStart, func(h hourBucket, hourStart int64) int { return cmp.Compare(h.start, hourStart) })
	if !exists {
		hist.hours = slices.Insert(hist.hours, i, hourBucket{start: hourStart})
	}
	// Leave out the answers that were strict only because of stale or unreadable data.
	hist.hours[i].add(counts{a.certainTotal(), a.stopped()})
}

// lastUsualTime returns a time before riseStart at which the share of stopped payments was still
// usual. It picks the most recent hourly bucket that has payments and starts at least an hour before
// riseStart. The gap can be long. For example, a faulty import at night has no effect until payments
// resume in the morning.
func (hist *history) lastUsualTime(riseStart int64) int64 {
	cutoff := riseStart - hourSeconds
	for _, h := range slices.Backward(hist.hours) {
		if h.start <= cutoff {
			return h.start
		}
	}
	return cutoff
}

// readHistory sums the records of all nodes, by institution.
func (k *Keeper) readHistory() (map[string]*history, error) {
	histories := map[string]*history{}
	for r := range k.records.All() {
		kind, rest, _ := strings.Cut(r.ID, "/")
		institution, rest, _ := strings.Cut(rest, "/")
		hist := histories[institution]
		if hist == nil {
			hist = &history{stoppedByPayee: map[uint64]stoppedPayment{}}
			histories[institution] = hist
		}
		var err error
		switch kind + "/" {
		case recentPrefix:
			var h recentBuckets
			err = decode(&r, &h)
			hist.recent.merge(h)
		case periodsPrefix:
			err = decode(&r, &hist.periods)
		case stopsPrefix:
			var stoppedPayments []stoppedPayment
			err = decode(&r, &stoppedPayments)
			hist.addStoppedPayments(stoppedPayments)
		case hourPrefix:
			var h answerCounts
			err = decode(&r, &h)
			_, startText, _ := strings.Cut(rest, "/")
			hourStart, parseErr := strconv.ParseInt(startText, 10, 64)
			if err = cmp.Or(err, parseErr); err == nil {
				hist.addHour(hourStart, &h)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return histories, nil
}
