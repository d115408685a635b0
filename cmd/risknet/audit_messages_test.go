//go:build guides

package main

import (
	"bytes"
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet"
)

// incompleteNode is a fake node that returns only some of the messages that it should have.
type incompleteNode struct {
	apiv1.UnimplementedPartnersServer
	messages atomic.Pointer[apiv1.ListMessagesResponse]
}

func (node *incompleteNode) ListMessages(context.Context, *apiv1.ListMessagesRequest) (*apiv1.ListMessagesResponse, error) {
	return node.messages.Load(), nil
}

// serve starts the fake node with the address and certificate of a stopped real node.
func (node *incompleteNode) serve(t *testing.T, n *testnet.PlannedNode) {
	t.Helper()
	cert, err := tls.LoadX509KeyPair(filepath.Join(n.Dir, "tls.pem"), filepath.Join(n.Dir, "tls.key"))
	if err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", n.API)
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(&tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: tls.VersionTLS13})))
	apiv1.RegisterPartnersServer(server, node)
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
}

// exchangeWarning makes member-1 warn member-2 about order T-1, and returns the signed messages.
func exchangeWarning(ctx context.Context, t *testing.T, net *testnet.Local) (messages []*apiv1.KeptMessage) {
	t.Helper()
	newClient := func(profile string) *client.Client {
		c, err := net.Client(profile, "")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		return c
	}
	sender, receiver := newClient("member-1"), newClient("member-2")
	if _, err := sender.SendWarning(ctx, &apiv1.SendWarningRequest{Partner: "member-2", Orders: []string{"T-1"}, Code: 12}); err != nil {
		t.Fatal(err)
	}
	var id string
	for id == "" && ctx.Err() == nil {
		_ = receiver.Warnings(ctx, &apiv1.ListWarningsRequest{}, func(w *apiv1.OrderWarning) error { id = w.Id; return nil })
		time.Sleep(10 * time.Millisecond)
	}
	if _, err := receiver.AnswerWarning(ctx, &apiv1.AnswerWarningRequest{Id: id, Answer: "done", Result: 3}); err != nil {
		t.Fatal(err)
	}
	for ctx.Err() == nil && (len(messages) < 2 || messages[len(messages)-1].Receipt == nil) {
		messages = nil
		_ = receiver.PartnerMessages(ctx, id, func(k *apiv1.KeptMessage) error { messages = append(messages, k); return nil })
		time.Sleep(10 * time.Millisecond)
	}
	return messages
}

func TestAuditMessagesReportsMissingMessage(t *testing.T) {
	t.Parallel()
	ctx := await.Context(t)
	net, err := testnet.NewLocal(ctx, testnet.Options{Dir: t.TempDir(), Nodes: 3, Voters: 1, Now: time.Now()}, slog.New(slog.DiscardHandler))
	if net != nil {
		t.Cleanup(func() { _ = net.Stop() })
	}
	if err != nil {
		t.Fatal(err)
	}
	wallet, acquirer := net.Plan.Nodes[1], net.Plan.Nodes[2] // nodes of member-1 and member-2
	messages := exchangeWarning(ctx, t, net)
	runAudit := func(endpoint string) (string, error) {
		var out bytes.Buffer
		cmd := newRootCommand()
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		cmd.SetArgs([]string{"--profile", net.Plan.Profiles["auditor"], "audit", "messages", "T-1", "--endpoint", endpoint})
		err := cmd.ExecuteContext(ctx)
		return out.String(), err
	}
	if text, err := runAudit(wallet.API); err != nil || !strings.Contains(text, "about T-1: done\n") {
		t.Fatalf("with all messages present: got %v, want success\n%s", err, text)
	}
	if err := net.Kill(acquirer.Name); err != nil {
		t.Fatal(err)
	}
	fakeNode := &incompleteNode{}
	fakeNode.messages.Store(&apiv1.ListMessagesResponse{Messages: messages[:1]})
	fakeNode.serve(t, &acquirer)
	for _, endpoint := range []string{wallet.API, acquirer.API} {
		if text, err := runAudit(endpoint); err == nil || !strings.Contains(text, "WRONG: member-2 signed this message but no longer has it") {
			t.Errorf("got %v, want a report that the acquirer lacks the last message\n%s", err, text)
		}
	}

	if err := net.Kill(wallet.Name); err != nil {
		t.Fatal(err)
	}
	fakeNode.messages.Store(&apiv1.ListMessagesResponse{Messages: messages[1:]})
	text, err := runAudit(acquirer.API)
	for _, want := range []string{"warning from member-1 to member-2: WRONG: the warning itself is missing; messages found: done\n", "ONLY ONE SIDE: no node of member-1 could be reached"} {
		if err == nil || !strings.Contains(text, want) {
			t.Errorf("the acquirer lacks the warning, and the wallet is down: %v\n%s\nwant %s", err, text, want)
		}
	}
}
