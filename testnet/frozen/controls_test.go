package main

import (
	"fmt"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

// ownControlFacts returns the values that makeOwnControls leaves in a node.
func ownControlFacts() (facts []wantedFact) {
	for _, e := range exceptionsOfEachKind {
		fields := fmt.Sprintf(`{"kind":%q,"advice":%q,"origin":{"certificate":"hub","person":"示例"}}`, e.kind, e.advice)
		facts = append(facts, wantedFact{"override", fields})
	}
	for _, e := range privateEntries {
		facts = append(facts, wantedFact{"ownlist", fmt.Sprintf(`{"source":"nightly: %s","advice":%q,"entries":1}`, e.kind, e.advice)})
	}
	for _, control := range checkedControls() {
		facts = append(facts, wantedFact{"advice " + control.value, fmt.Sprintf(`{"advice":%q,"listed":false}`, control.advice)})
	}
	return facts
}

// openTaskFacts are some of the tasks that the script leaves in the inbox.
var openTaskFacts = []wantedFact{
	{"inbox", `{"what":"complaint_waits","state":"new"}`},
	{"inbox", `{"what":"complaints_passed","state":"taken","by":"示例"}`},
	{"inbox", `{"what":"escrow_due","state":"new"}`},
	{"inbox", `{"what":"hold_asked","state":"new"}`},
	{"inbox", `{"what":"payments_passed","state":"new"}`},
	{"inbox", `{"what":"products_asked","state":"done","by":"fixture"}`},
	{"inbox", `{"what":"rules_braked","state":"new"}`},
	{"inbox", `{"what":"subject_listed","state":"new"}`},
	{"inbox", `{"what":"warning_received","state":"new"}`},
}

// reportWatchedAgent lists the watched company as an agent, which must raise a task about the company.
func (n *openedRelease) reportWatchedAgent(t *testing.T) {
	t.Helper()
	n.report(t, n.authorOf(t, n.client(t, trustedReporter)), risk.KindAgent, watchedCompany)
	await.Condition(t, "the inbox has a task about the watched company", func() bool {
		hasTask := false
		err := n.localClient.Inbox(t.Context(), 0, nil, func(entry *apiv1.InboxEntry) error {
			if strings.HasPrefix(entry.Id, "subject-company-") {
				hasTask = entry.What == "subject_listed" && entry.Kind == "agent" // the kind leads to the listing
			}
			return nil
		})
		return err == nil && hasTask
	})
}
