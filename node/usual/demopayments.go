package usual

import (
	"errors"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/shared"
	"github.com/risknet/risknet/risk"
)

// This package keeps hourly payment counts, to detect when a node stops more payments than usual.

// demoNode is the node name used in the record IDs of demo counts.
const demoNode = "practice"

// AddDemoPayments writes synthetic hourly payment counts to a node's records. The node must not be
// running. Once started, it reports the sum of these counts and its real counts.
func AddDemoPayments(e *env.Env, institution string, payments []*apiv1.PaymentHour) error {
	store := shared.New(e)
	dayRecords, err := store.Open(dayRecordsKind)
	if err != nil {
		return errors.Join(err, store.Close())
	}
	days := map[int64]*dayHours{}
	for _, h := range payments {
		start := h.AtMs / 1000
		day := start - start%daySeconds
		if days[day] == nil {
			days[day] = &dayHours{}
		}
		hour := answerCounts{risk.Allow: h.Allow, risk.Observe: h.Observe, risk.StepUp: h.StepUp, risk.Limit: h.Limit,
			risk.DelaySettlement: h.DelaySettlement, risk.HoldFunds: h.HoldFunds, risk.Deny: h.Deny}
		copy(hour[finalOffset:], hour[:uncertainOffset]) // no own rule has changed a synthetic answer
		days[day][(start-day)/hourSeconds] = hour
	}
	var records []shared.Record
	for day, hours := range days {
		records = append(records, encodeRecord(institution+"/"+demoNode+"/"+strconv.FormatInt(day, 10), hours, day, yearSeconds))
	}
	return errors.Join(dayRecords.Put(records...), store.Close())
}

// SaveDemoCounts counts the latest checks for the hour that the node's clock shows, without waiting for Run.
func (k *Keeper) SaveDemoCounts() error {
	if err := k.Flush(); err != nil {
		return err
	}
	return k.mergeHoursIntoDays()
}
