package usual

import (
	"context"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/risk"
)

// The counts of the last week are stored as one record per hour, because they change every few
// seconds. Once an hour, each node copies its counts into long-term records, one per day and
// institution. A year of these takes about 550 kB per node and institution.

// yearSeconds is the retention of day records. The extra day allows comparing today with the same
// day last year.
const yearSeconds = 366 * daySeconds

// dayRecordsKind describes the day records. Their IDs are INSTITUTION/NODE/DAY, where DAY is the
// start of the day in Unix seconds.
var dayRecordsKind = shared.Kind{Name: "payments", MaxRecords: 200_000, MaxBytes: 128 << 20, TombstoneRetention: 366 * 24 * time.Hour}

type dayHours [24]answerCounts

// mergeMax sets each count in a to the maximum of a and other. The counts of a given hour can only
// grow, so the higher count is the more recent one.
func (a *answerCounts) mergeMax(other *answerCounts) {
	for advice, n := range other {
		a[advice] = max(a[advice], n)
	}
}

// updateYear copies this node's hour records into its day records. It runs at most once an hour.
func (k *Keeper) updateYear(now int64) error {
	if k.yearUpdatedAt == now-now%hourSeconds {
		return nil
	}
	if err := k.mergeHoursIntoDays(); err != nil {
		return err
	}
	k.yearUpdatedAt = now - now%hourSeconds
	return nil
}

func (k *Keeper) mergeHoursIntoDays() error {
	days := map[string]*dayHours{}
	for r := range k.records.All() {
		institution, node, hourStart, ok := parseHourID(r.ID)
		if !ok || node != k.ID.String() {
			continue
		}
		var hourCounts answerCounts
		if err := decode(&r, &hourCounts); err != nil {
			return err
		}
		day := hourStart - hourStart%daySeconds
		id := institution + "/" + node + "/" + strconv.FormatInt(day, 10)
		if days[id] == nil {
			days[id] = &dayHours{}
			if saved, ok := k.dayRecords.Get(id); ok {
				if err := decode(&saved, days[id]); err != nil {
					return err
				}
			}
		}
		days[id][(hourStart-day)/hourSeconds].mergeMax(&hourCounts)
	}
	var changed []shared.Record
	for id, day := range days {
		_, dayStart, _ := cutTime(id)
		changed = append(changed, encodeRecord(id, day, dayStart, yearSeconds))
	}
	return k.dayRecords.Put(changed...)
}

// parseHourID parses the ID of an hour record.
func parseHourID(id string) (institution, node string, hourStart int64, ok bool) {
	remainder, ok := strings.CutPrefix(id, hourPrefix)
	remainder, hourStart, hasTime := cutTime(remainder)
	institution, node, hasNode := strings.Cut(remainder, "/")
	return institution, node, hourStart, ok && hasTime && hasNode
}

// cutTime splits the trailing timestamp off a record ID.
func cutTime(id string) (before string, unixSeconds int64, ok bool) {
	i := strings.LastIndexByte(id, '/')
	if i < 0 {
		return id, 0, false
	}
	unixSeconds, err := strconv.ParseInt(id[i+1:], 10, 64)
	return id[:i], unixSeconds, err == nil
}

type nodeHour struct {
	node      string
	hourStart int64
}

// unsavedCounts returns the counts that this node has not saved yet.
func (k *Keeper) unsavedCounts(institution string) *answerCounts {
	sum := k.unsaved[institution]
	if c := k.counters[institution]; c != nil {
		c.addTo(&sum, (*atomic.Uint64).Load)
	}
	return &sum
}

// readHours returns an institution's counts summed over all its nodes, keyed by the start of the
// hour.
func (k *Keeper) readHours(institution string) (map[int64]*answerCounts, error) {
	k.countsLock.Lock()
	defer k.countsLock.Unlock()
	byNodeHour := map[nodeHour]*answerCounts{}
	mergeHour := func(node string, hourStart int64, a *answerCounts) {
		if *a == (answerCounts{}) {
			return
		}
		if key := (nodeHour{node, hourStart}); byNodeHour[key] == nil {
			byNodeHour[key] = a
		} else {
			byNodeHour[key].mergeMax(a)
		}
	}
	for r := range k.dayRecords.All() {
		node, ok := strings.CutPrefix(r.ID, institution+"/")
		if !ok {
			continue
		}
		node, day, _ := cutTime(node)
		record := &dayHours{}
		if err := decode(&r, record); err != nil {
			return nil, err
		}
		for i := range record {
			mergeHour(node, day+int64(i)*hourSeconds, &record[i])
		}
	}
	for r := range k.records.All() {
		if owner, node, hourStart, ok := parseHourID(r.ID); ok && owner == institution {
			hourCounts := &answerCounts{}
			if err := decode(&r, hourCounts); err != nil {
				return nil, err
			}
			mergeHour(node, hourStart, hourCounts)
		}
	}
	sums := map[int64]*answerCounts{}
	add := func(hourStart int64, a *answerCounts) {
		if *a == (answerCounts{}) {
			return
		}
		if sums[hourStart] == nil {
			sums[hourStart] = &answerCounts{}
		}
		for advice, n := range a {
			sums[hourStart][advice] += n
		}
	}
	for key, a := range byNodeHour {
		add(key.hourStart, a)
	}
	now := k.Now().Unix()
	add(now-now%hourSeconds, k.unsavedCounts(institution))
	return sums, nil
}

// CountPayments returns the hourly payment counts of the caller's institution.
func (k *Keeper) CountPayments(ctx context.Context, req *apiv1.CountPaymentsRequest) (*apiv1.CountPaymentsResponse, error) {
	err := wire.KnownFieldsOnly(req)
	if err == nil && req.ToMs != 0 && req.ToMs <= req.FromMs {
		err = problem.Errorf("to_ms: %d is not after from_ms (%d); specify a later time or omit to_ms", req.ToMs, req.FromMs)
	}
	if err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	sums, err := k.readHours(k.Caller(ctx).Institution)
	if err != nil {
		return nil, env.InternalError(err)
	}
	resp := &apiv1.CountPaymentsResponse{}
	for _, hourStart := range slices.Sorted(maps.Keys(sums)) {
		hourCounts, ms := sums[hourStart], 1000*hourStart
		if resp.SinceMs == 0 {
			resp.SinceMs = ms
		}
		if ms >= req.FromMs && (req.ToMs == 0 || ms < req.ToMs) {
			resp.Hours = append(resp.Hours, hourCounts.toHour(ms))
		}
	}
	return resp, nil
}

// toHour includes the final counts only if they cover every answer. They lack the answers that an
// earlier release has counted, at a sibling or before an upgrade.
func (a *answerCounts) toHour(atMs int64) *apiv1.PaymentHour {
	newHour := func(count func(risk.Advice) uint64) *apiv1.PaymentHour {
		return &apiv1.PaymentHour{
			AtMs: atMs, Allow: count(risk.Allow), Observe: count(risk.Observe), StepUp: count(risk.StepUp), Limit: count(risk.Limit),
			DelaySettlement: count(risk.DelaySettlement), HoldFunds: count(risk.HoldFunds), Deny: count(risk.Deny),
		}
	}
	hour := newHour(func(advice risk.Advice) uint64 { return a[advice] + a[uncertainOffset+advice] })
	final := newHour(func(advice risk.Advice) uint64 { return a[finalOffset+advice] })
	if final.Payments() == hour.Payments() {
		hour.Final = final
	}
	return hour
}
