package brake

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/check/brake"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

// Prefixes of record IDs. HASH and VERSION identify a rule set. A report (NoteBrakedRequest) tells
// the hub which rules a node has braked, that is, reverted to their previous version.
const (
	brakedPrefix         = "braked/"   // braked/NODE/HASH holds a BrakeRecord
	offPrefix            = "off/"      // off/HASH exists if the brake is switched off for this set
	unsentPrefix         = "untold/"   // untold/VERSION holds a report queued for the hub
	receivedReportPrefix = "reported/" // reported/VERSION/INSTITUTION holds a report received by a hub node
)

// offRecordRetention is how long nodes remember that the brake was switched off. It exceeds the
// longest downtime after which a node can rejoin with its data.
const offRecordRetention = 180 * 24 * time.Hour

func (k *Keeper) openRecords(records *shared.Store) (err error) {
	k.records, err = records.Open(shared.Kind{Name: "brake", MaxRecords: 100_000, MaxBytes: 32 << 20, TombstoneRetention: offRecordRetention, OnChange: func([]shared.Record) { signal(k.wakeSignal) }})
	return err
}

func (k *Keeper) recordID(hash risk.Hash) string {
	return brakedPrefix + k.ID.String() + "/" + hash.String()
}

// findRecord returns this node's record of the braked rules in a rule set, or nil if no rule of the
// set was braked.
func (k *Keeper) findRecord(hash risk.Hash) *apiv1.BrakeRecord {
	if r, ok := k.records.Get(k.recordID(hash)); ok {
		if record, err := decodeRecord(r.Value); err == nil {
			return record
		}
	}
	return nil
}

// findAnyRecord is like findRecord, but falls back on the record of another node of the institution.
// This node may have been down for as long as the rule set was active.
func (k *Keeper) findAnyRecord(hash risk.Hash) *apiv1.BrakeRecord {
	if record := k.findRecord(hash); record != nil {
		return record
	}
	if records := k.findAllRecords(hash[:]); len(records) > 0 {
		return records[0]
	}
	return nil
}

// AdjustBaseline adjusts b.FormerSet, the baseline against which the checker compares a new rule
// set. It must be called before the checker sees the batch.
//
// Suppose the node braked a rule of set 2, reverting it to set 1. Set 3 may contain the same faulty
// rule, and a comparison with set 2 would not reveal it. So the baseline remains set 1.
//
// A reactivated set keeps the baseline it had the first time.
func (k *Keeper) AdjustBaseline(b *check.Batch) error {
	if k == nil || len(b.Rules) == 0 {
		return nil
	}
	newSetRecord := k.findAnyRecord(sha256.Sum256(b.Rules[0].Text))
	formerSetRecord := k.findAnyRecord(sha256.Sum256(b.FormerSet.Text))
	switch {
	case newSetRecord != nil && b.FormerSet.Version == 0: // the hub rolled back to this set
		b.StopLimitPPM = newSetRecord.MayStop // the stop limit when the rule was braked
	case formerSetRecord != nil:
		b.StopLimitPPM = max(b.StopLimitPPM, formerSetRecord.MayStop)
	}
	version := cmp.Or(newSetRecord.GetFormerVersion(), formerSetRecord.GetFormerVersion())
	if version == 0 || version == b.FormerSet.Version {
		return nil
	}
	source, _, err := k.state.RuleSource(version)
	if err != nil {
		return fmt.Errorf("brake: %w", err)
	}
	activation, err := k.state.RulesActivation()
	if err != nil {
		return fmt.Errorf("brake: %w", err)
	}
	b.FormerSet, b.FormerRulesOff = check.RuleSet{Version: version, Text: source}, nil
	for _, off := range activation.RulesOffAt(sha256.Sum256(source), b.Time) {
		b.FormerRulesOff = append(b.FormerRulesOff, check.RuleOff{Rule: off.Rule, Until: off.Until})
	}
	return nil
}

func decodeRecord(value string) (*apiv1.BrakeRecord, error) {
	record := &apiv1.BrakeRecord{}
	if err := record.UnmarshalVT([]byte(value)); err != nil {
		return nil, fmt.Errorf("brake: %w", err)
	}
	return record, nil
}

func encodeRecord(id string, m interface{ MarshalVT() ([]byte, error) }, endsAt int64) (shared.Record, error) {
	data, err := m.MarshalVT()
	if err != nil {
		return shared.Record{}, env.InternalError(err)
	}
	return shared.Record{ID: id, Value: string(data), EndsAt: endsAt}, nil
}

// applyRecords syncs the checker's braked rules with the stored records. It is called when the
// active rule set or a record changes.
func (k *Keeper) applyRecords() {
	k.mu.Lock()
	defer k.mu.Unlock()
	watched := k.watched.Load()
	if watched.hash == (risk.Hash{}) {
		return // the node is still opening its state
	}
	if _, off := k.records.Get(offPrefix + watched.hash.String()); off != watched.isOff {
		next := *watched
		next.isOff, next.counter = off, brake.NewDayCounter(watched.stopLimit) // restart the counts
		watched = &next
		k.watched.Store(watched)
	}
	switch {
	case watched.formerVersion == 0:
		k.record, k.isSaved = nil, true
	case k.record == nil || string(k.record.RulesHash) != string(watched.hash[:]):
		if k.record, k.isSaved = k.findRecord(watched.hash), false; k.record != nil { // the set was reactivated; saveRecord reopens its inbox entry
			k.record.RulesVersion = watched.version // the same rules may be reactivated under a new version
		}
	}
	if k.record != nil && (watched.isOff || watched.stopLimit > k.record.MayStop) { // the brake is off, or the hub now lets the set stop more payments
		k.record, k.isSaved = nil, false
	}
	k.adoptBrakedRules(watched)
	if ids := ruleIDs(k.record); !sameRules(ids, k.checker.BrakedRules()) {
		k.checker.Brake(watched.hash, ids)
	}
}

// adoptBrakedRules brakes the rules that the institution's other nodes have braked. A standby sees
// no payments, so it would never find these rules itself. The caller holds k.mu.
func (k *Keeper) adoptBrakedRules(watched *watchedSet) {
	if watched.formerVersion == 0 || watched.isOff {
		return
	}
	for _, other := range k.findAllRecords(watched.hash[:]) {
		if other.MayStop >= watched.stopLimit { // or else the hub has raised the limit since
			k.addBrakedRules(watched, ruleIDs(other))
		}
	}
}

func sameRules(a, b []string) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(id string) bool { return !slices.Contains(b, id) })
}

// saveRecord saves this node's record of braked rules, and updates the inbox and the report to the
// hub.
func (k *Keeper) saveRecord() error {
	k.mu.Lock()
	record, isSaved, id := k.record, k.isSaved, k.recordID(k.watched.Load().hash)
	k.mu.Unlock()
	if isSaved {
		return nil
	}
	if record == nil {
		if _, ok := k.records.Get(id); ok {
			if err := k.records.Remove(id); err != nil {
				return err
			}
		}
	} else if err := k.publishRecord(record); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.isSaved = k.record == record
	return nil
}

// publishRecord saves the node's record, queues a report for the hub and updates the inbox entry.
func (k *Keeper) publishRecord(record *apiv1.BrakeRecord) error {
	encoded, err := encodeRecord(k.recordID(risk.Hash(record.RulesHash)), record, 0)
	if err != nil {
		return err
	}
	if err := k.records.Put(encoded); err != nil {
		return err
	}
	last := record.Rules[len(record.Rules)-1]
	report := &apiv1.NoteBrakedRequest{RulesVersion: record.RulesVersion, AtMs: last.BrakedAtMs}
	for _, other := range k.findAllRecords(record.RulesHash) {
		report.Rules = union(report.Rules, ruleIDs(other))
	}
	if encoded, err = encodeRecord(fmt.Sprint(unsentPrefix, record.RulesVersion), report, k.Now().Add(reportRetention).UnixMilli()); err != nil {
		return err
	}
	if err := k.records.Put(encoded); err != nil {
		return err
	}
	signal(k.reportQueued)
	return k.updateEntry(localEntryID, report, k.Now().UnixMilli(), 0)
}

// findAllRecords returns the BrakeRecords for a rule set from all of the institution's nodes.
func (k *Keeper) findAllRecords(rulesHash []byte) (records []*apiv1.BrakeRecord) {
	for r := range k.records.All() {
		if !strings.HasPrefix(r.ID, brakedPrefix) {
			continue
		}
		if record, err := decodeRecord(r.Value); err == nil && string(record.RulesHash) == string(rulesHash) {
			records = append(records, record)
		}
	}
	slices.SortFunc(records, func(a, b *apiv1.BrakeRecord) int { return strings.Compare(a.Node, b.Node) })
	return records
}

// union appends the elements of extra to list, skipping duplicates.
func union(list, extra []string) []string {
	for _, id := range extra {
		if !slices.Contains(list, id) {
			list = append(list, id)
		}
	}
	return list
}
