package brake

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/shared"
)

// GetBrake returns the state of the brake at this node. The brake reverts new rules that stop too
// many legitimate payments. It counts only payers who have paid at this node before. Until the
// node knows such a payer, the response has NoPayers set.
func (k *Keeper) GetBrake(context.Context, *apiv1.GetBrakeRequest) (*apiv1.BrakeStatus, error) {
	watched, now := k.watched.Load(), k.Now().UnixMilli()
	resp := &apiv1.BrakeStatus{RulesVersion: watched.version, State: watched.state(now), NoPayers: k.payers.known.Load().IsEmpty()}
	if watched.formerVersion == 0 {
		return resp, nil
	}
	figures := watched.counter.Figures()
	// MayStop is how many more payments per million the new set may stop than the old set.
	resp.SinceMs, resp.UntilMs, resp.FormerVersion, resp.MayStop = watched.activeSince, watched.firstDayEnd(), watched.formerVersion, watched.stopLimit
	resp.Payments, resp.Stopped = figures.Payments, figures.Stopped
	k.mu.Lock()
	localRecord := k.record
	k.mu.Unlock()
	resp.Rules = append(resp.Rules, localRecord.GetRules()...)
	for _, r := range figures.ByRule {
		if !slices.ContainsFunc(resp.Rules, func(listed *apiv1.BrakeRule) bool { return listed.Rule == r.Rule }) {
			resp.Rules = append(resp.Rules, &apiv1.BrakeRule{Rule: r.Rule, Stopped: r.Stopped})
		}
	}
	for _, otherRecord := range k.findAllRecords(watched.hash[:]) {
		if otherRecord.Node != k.Config.Name {
			resp.OtherNodes = append(resp.OtherNodes, &apiv1.BrakedNode{Node: otherRecord.Node, Rules: ruleIDs(otherRecord), AtMs: otherRecord.Rules[len(otherRecord.Rules)-1].BrakedAtMs})
		}
	}
	return resp, nil
}

// SwitchBrake switches the brake off or on for the active rule set. The change reaches the
// institution's other nodes within seconds.
func (k *Keeper) SwitchBrake(ctx context.Context, req *apiv1.SwitchBrakeRequest) (*apiv1.BrakeStatus, error) {
	watched := k.watched.Load()
	switch {
	case watched.version == 0:
		return nil, rpcerror.Errorf(problem.WrongState, "rules_version: no rule set is active")
	case req.RulesVersion != watched.version:
		return nil, rpcerror.Errorf(problem.WrongState, "rules_version: the active rule set on this node is %d, not %d; check the version and try again", watched.version, req.RulesVersion)
	case watched.formerVersion == 0:
		return nil, rpcerror.Errorf(problem.WrongState, "rules_version: the brake does not watch rule set %d, so there is nothing to turn on or off", watched.version)
	}
	record := shared.Record{ID: offPrefix + watched.hash.String(), IsRemoved: !req.Off}
	if req.Off {
		record.EndsAt = k.Now().Add(offRecordRetention).UnixMilli()
	}
	if err := k.records.Put(record); err != nil {
		return nil, err
	}
	k.applyRecords()
	k.Log.Info("the brake was switched on or off", "rules_version", watched.version, "off", req.Off, "by", k.Caller(ctx).Name)
	return k.GetBrake(ctx, nil)
}

// Alarm returns an error that lists this node's braked rules, or nil if there are none.
func (k *Keeper) Alarm() error {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.record == nil {
		return nil
	}
	return newAlarm(k.record, k.watched.Load().formerVersion)
}

func newAlarm(record *apiv1.BrakeRecord, formerVersion uint32) error {
	last := record.Rules[len(record.Rules)-1]
	return alarmkind.RulesBraked.Errorf("rule set %d has stopped too many good payments here. As of %s, the following rules are reverted to rule set %d: %s. See risknet rules brake",
		record.RulesVersion, time.UnixMilli(last.BrakedAtMs).UTC().Format(time.RFC3339), formerVersion, strings.Join(ruleIDs(record), ", "))
}
