package desk

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

const (
	watchInterval = 10 * time.Second
	watchTimeout  = 2 * time.Second // for a call that only gives a warning
)

// verifyKey returns nil if a node answers, and the profile's key is a current key of a member.
func (d *Desk) verifyKey(ctx context.Context) error {
	reporter, keys, err := d.node.Profile().Signers()
	if err != nil {
		return err
	}
	institutions, err := d.node.Institutions(ctx)
	if err != nil {
		return err
	}
	isOurs := func(key *apiv1.AuthorKey) bool {
		return bytes.Equal(key.Public, keys[0].Public().(ed25519.PublicKey)) && client.IsKeyInUse(key, wallclock.Now())
	}
	for _, institution := range institutions {
		switch {
		case institution.Reporter != reporter.String():
		case institution.Role != risk.RoleMember.String():
			return notMemberError(institution.Role)
		case slices.ContainsFunc(institution.AuthorKeys, isOurs):
			return nil
		}
	}
	return problem.Errorf("profile: signing_key: not a current key of your institution; add a key for the desk with risknet key add")
}

// watch also keeps the token keys and the addresses of the nodes up to date, and ends idle sessions.
func (d *Desk) watch(ctx context.Context) error {
	warnings := map[string]i18n.Text{}
	var nodeErr, providerErr error
	for range (&loop.Schedule{Pause: watchInterval}).Rounds(ctx) {
		network, err := d.node.Network(ctx)
		if err == nil {
			err = d.verifyKey(ctx)
			warnings = d.examineNodes(ctx, network, warnings)
			d.refreshKeyring(ctx)
		}
		d.nodeErr.Store(&err)
		d.logChange(ctx, "the node", &nodeErr, err)
		if d.gate != nil {
			d.logChange(ctx, "the identity provider in people.oidc", &providerErr, d.gate.Provider.Probe(ctx))
			d.gate.EndOldSessions()
		}
	}
	return nil
}

// refreshKeyring keeps the old keys while the profile's node is down, because no other node is trusted with that.
func (d *Desk) refreshKeyring(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, watchTimeout)
	defer cancel()
	_, _ = d.node.FreshKeyring(ctx)
}

func (d *Desk) logChange(ctx context.Context, partner string, before *error, now error) {
	switch {
	case ctx.Err() != nil:
	case *before == nil && now != nil:
		d.Log.Error("cannot work with "+partner, "error", now)
	case *before != nil && now == nil:
		d.Log.Info("can work with " + partner + " again")
	}
	*before = now
}

// examineNodes returns a warning for each own node whose setting editors does not fit, by the node's name.
func (d *Desk) examineNodes(ctx context.Context, network *apiv1.NetworkResponse, before map[string]i18n.Text) map[string]i18n.Text {
	now := map[string]i18n.Text{}
	var texts []i18n.Text
	for _, node := range network.Nodes {
		if node.Institution != d.own.Institution {
			continue
		}
		warning, isKnown := d.examineNode(ctx, node)
		if !isKnown {
			warning = before[node.Name]
		}
		if warning.String() == "" {
			continue
		}
		if warning.String() != before[node.Name].String() {
			d.Log.Warn(warning.String())
		}
		now[node.Name], texts = warning, append(texts, warning)
	}
	d.team.Warnings.Store(&texts)
	return now
}

// examineNode sends a node an empty change.
func (d *Desk) examineNode(ctx context.Context, node *apiv1.Node) (warning i18n.Text, isKnown bool) {
	ctx, cancel := context.WithTimeout(ctx, watchTimeout)
	defer cancel()
	conn, err := d.node.Conn(node.Api)
	if err != nil {
		return warning, false
	}
	response, err := apiv1.NewOverridesClient(conn).PutOverrides(ctx, &apiv1.OverrideBatch{})
	switch {
	case status.Code(err) == codes.PermissionDenied:
		return i18n.Textf("Node %s does not let the desk change exceptions or own rules. Ask its operator to add %q to the editors setting.", node.Name, d.own.Name), true
	case err == nil && !response.HasEditors:
		return i18n.Textf("At node %s, your officers' own certificates can change exceptions without four-eyes approval. Ask its operator to set editors to [%q].", node.Name, d.own.Name), true
	}
	return warning, err == nil
}

func (d *Desk) prune(ctx context.Context) error {
	for range (&loop.Schedule{Pause: 24 * time.Hour}).Rounds(ctx) {
		network, err := d.node.Network(ctx) // one wrong clock must not delete anything
		if err == nil {
			now := min(network.TimeMs, d.Now().UnixMilli())
			err = errors.Join(d.programs.Prune(now), d.team.Tasks.Prune(time.UnixMilli(now)))
		}
		if err != nil && ctx.Err() == nil {
			d.Log.Warn("cannot remove old notes of tasks or reports of programs", "error", err)
		}
	}
	return nil
}
