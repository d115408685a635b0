package main

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/keyfile"
	"github.com/risknet/risknet/internal/testkit/await"
	"google.golang.org/grpc"
)

// Releases up to v0.10.0 also counted facts that no rule read, and their recordings have these. A node converts only
// what its rules read.

// everyFact returns own rules that read all facts of a recording.
func everyFact() (text string) {
	for _, subject := range []string{"payer", "payee", "device", "ip", "card"} {
		facts := []string{"paid_count_today", "habit_payments"}
		for _, name := range []string{"count", "parties", "declined_count", "fraud_count", "refund_count"} {
			facts = append(facts, name+"_24h", name+"_7d", name+"_30d")
		}
		if subject == "payer" {
			facts = append(facts, "signs_7d")
		}
		text += fmt.Sprintf("  - {id: every-%s-fact, phase: [pre, in], advice: observe, mode: shadow, reason: {en: A., zh: 甲。}, when: %[1]s.%s < 0}\n",
			subject, strings.Join(facts, " + "+subject+"."))
	}
	return text
}

// convertEveryFact adds rules that read every fact, and lets the node convert the old files again, as after a rollback.
func (n *openedRelease) convertEveryFact(t *testing.T) {
	t.Helper()
	ctx := await.Context(t)
	status, err := n.hub.OwnRules(ctx, "")
	network, networkErr := n.hub.Network(ctx)
	_, keys, keysErr := n.hub.Profile().Signers()
	if err = errors.Join(err, networkErr, keysErr); err != nil {
		t.Fatal(err)
	}
	source := strings.Replace(string(status.Source), "\nrules:\n", "\nrules:\n"+everyFact(), 1)
	call := &apiv1.OwnRulesCall{NetworkId: network.NetworkId, TimeMs: n.now().UnixMilli(), After: status.InForce().GetId(), Change: &apiv1.OwnRulesCall_Source{Source: []byte(source)}}
	request := &apiv1.ChangeOwnRulesRequest{Key: client.PublicKeyOf(keys[0].Public().(ed25519.PublicKey)).ID().String()}
	if request.Call, err = call.MarshalVT(); err == nil {
		request.Signature, err = keyfile.Sign(keys[0], append([]byte(apiv1.OwnRulesDomain), request.Call...))
	}
	err = errors.Join(err, n.hub.Ask(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		_, err := apiv1.NewOwnRulesClient(conn).ChangeOwnRules(ctx, request)
		return err
	}))
	if err != nil {
		t.Fatal(err)
	}
	n.stop()
	cfg := loadNodeConfig(t, filepath.Dir(n.profiles), "n1")
	if err := os.RemoveAll(filepath.Join(cfg.Data, "velocity", "counters")); err != nil {
		t.Fatal(err)
	}
	n.serve(t, cfg)
	n.hub, n.localClient = n.client(t, "hub"), n.client(t, hubAppProfile)
}
