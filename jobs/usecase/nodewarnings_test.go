package usecase_test

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func TestNewNodeWarnings(t *testing.T) {
	at := func(name, institution, host string, suffrage risk.Suffrage) *apiv1.Node {
		return &apiv1.Node{Name: name, Institution: institution, Raft: host + ":7001", Api: host + ":7002", Suffrage: suffrage.String()}
	}
	hub := func(hosts ...string) (nodes []*apiv1.Node) {
		for _, host := range hosts {
			nodes = append(nodes, at("at-"+host, "hub", host, risk.Voter))
		}
		return nodes
	}
	follower, voter := at("acme-1", "acme", "acme.example", risk.NonVoter), at("acme-1", "acme", "acme.example", risk.Voter)
	type kinds = []usecase.WarningKind
	few, loopback := usecase.WarnFewVoters, usecase.WarnLoopbackVoters
	for name, c := range map[string]struct {
		nodes []*apiv1.Node
		added *apiv1.Node
		want  kinds
	}{
		"a partner of one voter":        {hub("a"), follower, kinds{few}},
		"a partner as the second voter": {hub("a"), voter, kinds{few}},
		"a partner of two voters":       {hub("a", "b"), follower, kinds{few}},
		"a partner as the third voter":  {hub("a", "b"), voter, nil},
		"a partner of three voters":     {hub("a", "b", "c"), follower, nil},
		"a repeated approval":           {append(hub("a"), voter), voter, kinds{few}},
		"followers do not count":        {append(hub("a", "b"), at("c", "hub", "c", risk.NonVoter)), follower, kinds{few}},
		"the hub's second voter":        {hub("a"), at("b", "hub", "b", risk.Voter), nil},
		"the only voter is replaced":    {hub("localhost"), at("at-localhost", "hub", "a", risk.Voter), nil},
		"one voter on loopback":         {hub("127.0.0.1"), follower, kinds{loopback, few}},
		"each spelling of loopback":     {hub("127.0.0.2", "[::1]", "LocalHost"), follower, kinds{loopback}},
		"the hub's voter on a server":   {hub("127.0.0.1"), at("b", "hub", "b", risk.Voter), kinds{loopback}},
		"a test network on one machine": {hub("127.0.0.1", "127.0.0.2", "127.0.0.3"), at("d", "acme", "127.0.0.1", risk.NonVoter), nil},
	} {
		var got kinds
		for _, warning := range usecase.NewNodeWarnings(c.nodes, c.added) {
			got = append(got, warning.Kind)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
