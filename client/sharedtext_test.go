package client_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func TestNotesDoNotShareTheIdentifierOfTheirChange(t *testing.T) {
	const note = "990051, that is 0102/990051 exceeded 5000/day"
	id := risk.ListingID{Leaf: 7}
	for name, send := range map[string]func(to client.Sender){
		"lift":      func(to client.Sender) { _, _ = client.Lift(t.Context(), to, risk.LiftWithdrawn, note, id) },
		"suspend":   func(to client.Sender) { _, _ = client.Suspend(t.Context(), to, risk.ItemSuspend, note, id) },
		"unprotect": func(to client.Sender) { _, _ = client.Unprotect(t.Context(), to, note, id) },
		"protect": func(to client.Sender) {
			_, _, _ = client.Protect(t.Context(), to, testKeyring(t, 1), client.ProtectionSubject{
				Kind: risk.KindMerchant, Value: "0102/990051", Until: time.Now().Add(24 * time.Hour), Covers: "shop 990051", Comment: note,
			})
		},
	} {
		network := newNetwork(t)
		send(network.author()) // the answer does not matter, because the ledger keeps refused commands too
		sent := bytes.Join(network.sent, nil)
		if bytes.Contains(sent, []byte("990051")) || !bytes.Contains(sent, []byte("*** exceeded 5000/day")) {
			t.Errorf("%s sent %q", name, sent)
		}
	}
}

func TestListingsDoNotShareTheirOwnIdentifier(t *testing.T) {
	const file = "merchant,note,reference,category,exit_how\n0102/990051,0102/990051 exceeded 5000/day like 0102/990052,AJ-990051,shop 99 00 51,quote 990051\n"
	network := newNetwork(t)
	o := client.RowOptions{Format: client.FormatCSV}
	if first := importText(t, network, risk.KindMerchant, file, o); first.err != nil || first.Accepted != 1 {
		t.Fatalf("%s: %v", first.counts(), first.err)
	}
	for _, want := range []string{"*** exceeded 5000/day like ***", "shop ***", "quote ***"} {
		if sent := bytes.Join(network.sent, nil); bytes.Contains(sent, []byte("990051")) || !bytes.Contains(sent, []byte(want)) {
			t.Errorf("want %q in %q", want, sent)
		}
	}
	if second := importText(t, network, risk.KindMerchant, file, o); second.Unchanged != 1 {
		t.Errorf("second import of the file: %s", second.counts())
	}
}
