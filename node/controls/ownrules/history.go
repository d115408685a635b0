package ownrules

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/risk"
)

// The id of a record is its kind, a slash, and the following.
const (
	publicationKind = "published" // the id of an OwnPublication
	brakedKind      = "braked"    // SET/RULE, for a BrakeRule
	brakeOffKind    = "off"       // SET, without a value
	requestedKind   = "requested" // the id of an OwnPublication that has inherited a limit, for its own in decimal
)

func recordID(parts ...string) string { return strings.Join(parts, "/") }

// maxPublications is the length of the history.
const maxPublications = 100

// noPublication is in force before the first one.
var noPublication = &apiv1.OwnPublication{Set: apiv1.NoOwnRules, Before: apiv1.NoOwnRules, Baseline: apiv1.NoOwnRules}

// history has publications, the newest first.
type history []*apiv1.OwnPublication

func readHistory(records *shared.Set) (h history) {
	for r := range records.All() {
		p := &apiv1.OwnPublication{}
		if strings.HasPrefix(r.ID, recordID(publicationKind, "")) && p.UnmarshalVT([]byte(r.Value)) == nil {
			h = append(h, p)
		}
	}
	slices.SortFunc(h, func(a, b *apiv1.OwnPublication) int { return strings.Compare(b.Id, a.Id) })
	return h
}

// Publishers returns the certificate name of each stored publication.
func (k *Keeper) Publishers() (names []string) {
	for _, p := range k.current.Load().history {
		names = append(names, p.By)
	}
	return names
}

func (h history) newest() *apiv1.OwnPublication {
	if len(h) == 0 {
		return noPublication
	}
	return h[0]
}

// find returns the newest publication of a set, or nil.
func (h history) find(set string) *apiv1.OwnPublication {
	if set == apiv1.NoOwnRules {
		return noPublication
	}
	if i := slices.IndexFunc(h, func(p *apiv1.OwnPublication) bool { return p.Set == set }); i >= 0 {
		return h[i]
	}
	return nil
}

// nextID returns the time and the node. It is higher than all ids in h, even if another node's clock is ahead.
func (h history) nextID(nowMillis int64, node risk.ID) string {
	digits, _, _ := strings.Cut(h.newest().Id, "-")
	last, _ := strconv.ParseInt(digits, 10, 64) // zero if there is no publication
	return fmt.Sprintf("%015d-%.8s", max(nowMillis, last+1), node.String())
}

// outdatedRecords returns the removals that make room for a new publication.
func (h history) outdatedRecords(records *shared.Set, next *apiv1.OwnPublication) (removals []shared.Record) {
	isNeeded := map[string]bool{next.Set: true}
	for i, p := range h {
		if i < maxPublications-1 || p == h.find(next.Baseline) {
			isNeeded[p.Id], isNeeded[p.Set] = true, true
		}
	}
	for r := range records.All() {
		if parts := strings.Split(r.ID, "/"); len(parts) > 1 && !isNeeded[parts[1]] {
			removals = append(removals, shared.Record{ID: r.ID, IsRemoved: true})
		}
	}
	return removals
}

// isLost reports whether h[i] was replaced by a publisher who did not know it.
func (h history) isLost(i int) bool {
	if i == 0 || h[i].Set == h[i-1].Set {
		return false
	}
	for _, later := range h[:i] {
		isAfterIt := func(p *apiv1.OwnPublication) bool { return p.Id == later.After }
		isOnItsWay := later.After > h[i].Id && !slices.ContainsFunc(h, isAfterIt) // records arrive in any order
		if later.After == h[i].Id || isOnItsWay {
			return false
		}
	}
	return true
}
