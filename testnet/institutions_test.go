//go:build guides

package testnet

import (
	"strings"
	"testing"
	"time"
)

func TestInstitutionCanRunSeveralNodes(t *testing.T) {
	newPlan := func(institutions ...string) (*Plan, error) {
		return NewPlan(Options{Dir: t.TempDir(), Nodes: 3, Institutions: institutions, Now: time.Now()})
	}
	p, err := newPlan("hub", "member-1", "member-1")
	if err != nil || p.Nodes[1].Institution != "member-1" || p.Nodes[2].Institution != "member-1" {
		t.Errorf("got plan %+v (error: %v), want two nodes for member-1", p, err)
	}
	for want, institutions := range map[string][]string{
		"one institution for each of the 3 nodes, with the hub first": {"hub", "member-1"},
		"the hub first":               {"member-1", "hub", "member-2"},
		`"acme" is not in a test net`: {"hub", "member-1", "acme"},
	} {
		if _, err := newPlan(institutions...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got %v, want %s", institutions, err, want)
		}
	}
}
