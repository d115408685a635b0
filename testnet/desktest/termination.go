package desktest

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/risk"
)

// Owner returns the made-up identifiers of the owner of [Shop], by kind.
func Owner() map[string]string {
	return map[string]string{"company": "91350100M000100Y43", "person": "110105194912310011", "account": "102/4400771234", "phone": "13905710042"}
}

// Check returns a fresh decision of an institution's node, for pairs of fields and values.
func (s *Site) Check(institution string, pairs ...string) (answer *apiv1.CheckResponse) {
	s.T.Helper()
	q, c := &client.Question{MinSize: s.Network.Node("n1").Head().Size}, s.Client(institution)
	for i := 0; i < len(pairs); i += 2 {
		s.Must(q.Set(pairs[i], pairs[i+1]))
	}
	await.Condition(s.T, "a fresh decision", func() bool {
		var err error
		answer, err = c.Check(s.T.Context(), q)
		return err == nil && !answer.Stale
	})
	return answer
}

// WantOnboarding expects the advice at an institution for a new merchant that has only one of the owner's identifiers.
func (s *Site) WantOnboarding(institution, want string) {
	s.T.Helper()
	// The starter rules are stricter at night, so take the last noon in Beijing.
	noon := wallclock.Now().UTC().Add(-4 * time.Hour).Truncate(24 * time.Hour).Add(4 * time.Hour).Format(time.RFC3339)
	for kind, value := range Owner() {
		if got := s.Check(institution, "time", noon, "purpose", "onboarding", "merchant", "0305/77", kind, value).Advice; got != want {
			s.T.Errorf("onboarding with the owner's %s: got %s, want %s", kind, got, want)
		}
	}
}

// AdvanceClocks moves the clocks of the nodes and the pages, but not that of the sign-in. They belong to the
// process, so the test must not be parallel.
func (s *Site) AdvanceClocks(by time.Duration) {
	dir := s.T.TempDir()
	s.T.Cleanup(func() { s.Must(wallclock.Follow(s.Dir)) }) // that directory has no offset
	s.Must(wallclock.Advance(dir, by))
	s.Must(wallclock.Follow(dir))
}

// RotateKey opens epoch 2. It restarts the nodes.
func (s *Site) RotateKey() {
	s.T.Helper()
	key := serving.TokenKey{Epoch: 2, Secret: [32]byte{2}}
	s.Must(s.Network.Stop())
	for _, planned := range s.Network.Plan.Nodes {
		path := filepath.Join(planned.Dir, "token.keys")
		keys, err := node.LoadTokenKeys(path)
		s.Must(err)
		s.Must(os.WriteFile(path, node.FormatTokenKeys(append(keys, key)), 0o600))
		s.Must(s.Network.Start(planned.Name))
	}
	for _, planned := range s.Network.Plan.Nodes {
		s.Must(s.Network.AwaitReady(s.T.Context(), planned.Name))
	}
	s.Decide(&risk.OpenEpoch{Epoch: key.Epoch, Commitment: risk.CommitEpochKey(key.Secret)})
}

// Decide sends a command as the hub, and waits until all nodes have it.
func (s *Site) Decide(params risk.Params) {
	s.T.Helper()
	author, err := client.NewAuthor(s.T.Context(), s.Client("hub"))
	s.Must(err)
	_, err = author.Do(s.T.Context(), params, nil, nil)
	s.Must(err)
	s.Check("member-1", "merchant", Shop)
	s.Check("member-2", "merchant", Shop)
}

// Import reports a CSV table for an institution.
func (s *Site) Import(institution, table string) {
	s.T.Helper()
	ctx, c := s.T.Context(), s.Client(institution)
	author, err := client.NewAuthor(ctx, c)
	s.Must(err)
	open := func() (io.Reader, error) { return strings.NewReader(table), nil }
	input := usecase.Input{Open: open, Options: client.RowOptions{Format: client.FormatCSV}}
	plan, err := usecase.Import{Input: input, Template: client.NewReport(0, wallclock.Now())}.Plan(ctx, c)
	s.Must(err)
	_, err = plan.Apply(ctx, author, usecase.ImportWatcher{Reject: func(r client.Reject) error { return usecase.RejectError(r) }})
	s.Must(err)
}
