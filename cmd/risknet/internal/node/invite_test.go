package node

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/enrol"
)

// Before approving a join, the operator reads four lines of values from the joining node. Control
// characters in those values must not overwrite a line.
func TestTextsOfAJoiningNodeAreQuoted(t *testing.T) {
	var output bytes.Buffer
	cmd := &cobra.Command{}
	cmd.SetErr(&output)
	r := enrol.Request{Raft: "a\x1b[2A\r:1", API: "b\x1b[2A\n:2", HTTP: "c\x1b[K\r:3"}
	if err := confirmJoinRequest(t.Context(), cmd, inviteOptions{yes: true}, r); err != nil {
		t.Fatal(err)
	}
	if text := output.String(); strings.ContainsAny(text, "\x1b\r") || strings.Count(text, "\n") != 5 {
		t.Errorf("the operator sees %q", text)
	}
}

// A replacement node of the same institution inherits the voter status, unless --voter is given. The
// operator is told of any change in that status.
func TestReplacementKeepsTheVoteWithoutAFlag(t *testing.T) {
	nodes := []*apiv1.Node{{Name: "n2", Institution: "beta", Suffrage: "voter", Raft: "a:1", Api: "a:2", Http: "a:3"},
		{Name: "n3", Institution: "beta", Suffrage: "nonvoter"}}
	for _, c := range []struct {
		name, node, institution string
		voter, keepVote         bool
		want                    bool
		notes                   string // expected pattern; empty for none
	}{
		{"without --voter", "n2", "beta", false, true, true, "the new node will also be a voter"},
		{"--voter=false", "n2", "beta", false, false, false, "the new node will NOT be"},
		{"no vote", "n3", "beta", false, true, false, "neither node is a voter"},
		{"--voter", "n3", "beta", true, false, true, "was not a voter, but the new node will be"},
		{"a new name", "n4", "acme", false, true, false, ""},
		{"another institution", "n2", "acme", false, true, false, "will NOT be\nthe node's institution changes from beta to acme"},
	} {
		o := inviteOptions{terms: enrol.Terms{Name: c.node, Institution: c.institution}, replace: true, voter: c.voter, inheritVoterStatus: c.keepVote}
		o.findReplaced(nodes)
		text := strings.Join(o.describeReplacement(&enrol.Request{Raft: "a:1", API: "b:2", HTTP: "a:3"}), "\n")
		if o.voter != c.want || !regexp.MustCompile(c.notes).MatchString(text) || c.notes == "" && text != "" {
			t.Errorf("%s: the vote is %v, the text %q", c.name, o.voter, text)
		}
		if c.node == "n2" && c.institution == "beta" && (!strings.Contains(text, `the old api address was "a:2"`) || strings.Contains(text, "raft")) {
			t.Errorf("%s: the text about addresses is %q", c.name, text)
		}
	}
}
