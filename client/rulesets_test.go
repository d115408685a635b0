package client_test

import (
	"context"
	"crypto/tls"
	"net"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// fakeRegistry is a node that returns the rule sets of a network.
type fakeRegistry struct {
	apiv1.UnimplementedRegistryServer
	*fakeNetwork
}

func (r fakeRegistry) RuleSets(context.Context, *apiv1.RuleSetsRequest) (*apiv1.RuleSetsResponse, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	head, err := risk.LoadRulesHead(r.fakeNetwork)
	out := &apiv1.RuleSetsResponse{Active: head.Active}
	for version := uint32(1); err == nil && version <= head.Last; version++ {
		var set *risk.RuleSet
		if set, err = risk.LoadRuleSet(r.fakeNetwork, version); err == nil {
			out.RuleSets = append(out.RuleSets, &apiv1.RuleSet{Version: version, State: set.State.String(), Hash: set.Hash[:]})
		}
	}
	return out, err
}

// hookedNetwork runs a hook once, just before the next command.
type hookedNetwork struct {
	*fakeNetwork
	beforeSubmit func()
}

func (f *hookedNetwork) Submit(ctx context.Context, in *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	if hook := f.beforeSubmit; hook != nil {
		f.beforeSubmit = nil
		hook()
	}
	return f.fakeNetwork.Submit(ctx, in)
}

func TestReplaceRulesKeepsNewerRuleSet(t *testing.T) {
	p, network := newPKI(t), newNetwork(t)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{MinVersion: tls.VersionTLS13,
		Certificates: []tls.Certificate{p.server}, ClientAuth: tls.RequireAndVerifyClientCert, ClientCAs: p.pool})))
	apiv1.RegisterRegistryServer(server, fakeRegistry{fakeNetwork: network})
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	t.Cleanup(func() {
		server.Stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	address := listener.Addr().String()
	c := dialNode(t, p, address, address)

	colleague := network.author()
	colleague.Lifetime = time.Minute
	for _, text := range []string{"first set", "set of a colleague", "own set"} {
		if _, err := c.PublishRules(t.Context(), colleague, []byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	activate := func(version uint32) {
		colleague.Lifetime += time.Second // avoid deduplication of identical commands
		if _, err := client.ActivateRules(t.Context(), colleague, version); err != nil {
			t.Error(err)
		}
	}
	activate(1)
	for _, when := range []string{"after the client has read the active rule set", "before the client reads the active rule set"} {
		hooked := &hookedNetwork{fakeNetwork: network}
		author := network.author()
		author.To = hooked
		if when == "before the client reads the active rule set" {
			activate(1)
			activate(2)
		} else {
			hooked.beforeSubmit = func() { activate(2) }
		}
		err := c.ReplaceRules(t.Context(), author, 3, 1)
		if err == nil || !strings.Contains(err.Error(), "rule set 2 has replaced 1 in the meantime") {
			t.Errorf("%s: got %v", when, err)
		}
		if sets, err := c.RuleSets(t.Context()); err != nil || sets.Active != 2 {
			t.Errorf("%s: rule set %d is active (%v), want 2", when, sets.GetActive(), err)
		}
	}
	if err := c.ReplaceRules(t.Context(), colleague, 3, 2); err != nil {
		t.Error(err)
	}
	if sets, err := c.RuleSets(t.Context()); err != nil || sets.Active != 3 {
		t.Errorf("rule set %d is active (%v), want 3", sets.GetActive(), err)
	}
}
