package main

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// withoutFields returns the facts without some fields of those whose id has a prefix.
func withoutFields(t *testing.T, facts []Fact, idPrefix string, fields ...string) []Fact {
	t.Helper()
	facts = slices.Clone(facts)
	for i, fact := range facts {
		if !strings.HasPrefix(fact.ID, idPrefix) {
			continue
		}
		var object map[string]json.RawMessage
		if err := json.Unmarshal(fact.Value, &object); err != nil {
			t.Fatalf("%s: %v", fact.ID, err)
		}
		for _, field := range fields {
			delete(object, field)
		}
		value, err := json.Marshal(object)
		if err != nil {
			t.Fatal(err)
		}
		facts[i].Value = value
	}
	return facts
}

// withoutRecounts removes what a node estimates again when it starts: how many listings a member's
// errors have made ineffective. Within a minute, a node also updates the advice in the look-back task
// whose listing makeAlerts has lifted.
func withoutRecounts(t *testing.T, facts []Fact) []Fact {
	t.Helper()
	for i, fact := range facts {
		if strings.HasPrefix(fact.ID, factInbox+" payments-") && strings.Contains(string(fact.Value), strconv.Quote(alertedTransaction(0))) {
			facts[i] = withoutFields(t, []Fact{fact}, fact.ID, "advice", "cursor")[0]
		}
	}
	return withoutFields(t, facts, factInbox+" silenced-", "count", "share", "cursor")
}
