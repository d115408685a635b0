package main

import (
	"path/filepath"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

// hasOwnData reports whether the release has own rules, own lists, the log of checks, and backups
// with own data.
func (r *release) hasOwnData() bool { return r.Protocol >= ownDataProtocol }

// protocol9Facts are values that useProtocol9 and makeOwnData leave in a node.
var protocol9Facts = []wantedFact{
	{"ownrules publication", `{"name":"own fixture","rules":3,"by":"hub","rollback":true}`},
	{"ownrules answer", `{"advice":"deny","network_advice":"allow"}`},
	{"ownlist", `{"advice":"deny","entries":2,"sync":true}`},
	{"advice " + ownKeptDevice, `{"advice":"deny","listed":false}`},
	{"advice " + ownAddedDevice, `{"advice":"deny"}`},
	{"advice " + ownReplacedDevice, `{"advice":"allow"}`},
	{"advice " + ownUndoneDevice, `{"advice":"allow"}`},
	{"advice " + enforcedDevice, `{"advice":"deny","listed":true}`},
	{"advice name/Fixture Munoz", `{"listed":true}`},
	{"advice madeupfixture+shop@gmail.com", `{"listed":true}`},
	{"advice " + cardWithoutLuhnDigit, `{"listed":true}`},
	{"check O-allowed", `{"answer":{"advice":"allow"},"ownFacts":{"kyc":"full","score":"100","first_payment":"false"}}`},
	{"check O-own-deny", `{"answer":{"advice":"deny","networkAdvice":"allow"}}`},
	{"check O-own-limit", `{"answer":{"advice":"limit","limitAmount":"3000"}}`},
	{"check O-shadow", `{"answer":{"shadow":["own/busy-beginner"]}}`},
	{"check O-hub-limit", `{"answer":{"networkAdvice":"limit","limitAmount":"91000"},"outcomes":[{"result":"confirmed_good"}]}`},
	{"check by payer", `["O-allowed","O-hub-limit","O-own-deny","O-own-limit","O-past","O-shadow"]`},
	{"counters", `{"count":[5,6,6],"amount":[175000,175500,175500],"parties":[5,6,6]}`},
	{"today", `{"count":2,"amount":9000}`},
}

// wantRestoredFacts fails unless a restored node has all facts that the release's backup saves.
func (n *openedRelease) wantRestoredFacts(t *testing.T, r *release) {
	t.Helper()
	if !r.hasOwnData() {
		n.closeLossEntry(t, "data_lost")
		n.wantFacts(t, withoutTypes(r.facts, missingInBackups...))
		return
	}
	n.closeRestoreEntry(t)
	facts := r.facts
	for _, factType := range []string{factHold, factWarning, factInbox} {
		facts = withoutFields(t, facts, factType+" ", "cursor") // a restore gives new cursors
	}
	// These entries are made again once the orders are due.
	facts = withoutFields(t, facts, factInbox+" escrow-due-", "state", "sinceMs", "atMs", "token")
	n.wantFacts(t, facts)
}

// closeRestoreEntry closes the inbox entry about the restore, as an operator would. Until then, no
// order in escrow is due, and no hold is accepted automatically.
func (n *openedRelease) closeRestoreEntry(t *testing.T) {
	t.Helper()
	n.closeLossEntry(t, "data_restored")
	await.Condition(t, "an order in escrow is due", func() bool {
		escrows, err := n.localClient.Escrows(t.Context(), "")
		return err == nil && slices.ContainsFunc(escrows, func(e *apiv1.Escrow) bool { return e.ToDoOrders > 0 })
	})
	await.Condition(t, "a partner's holds are accepted", func() bool {
		partners, err := n.localClient.Partners(t.Context())
		return err == nil && slices.ContainsFunc(partners, func(p *apiv1.Partner) bool { return len(p.Acceptances) > 0 })
	})
}

// closeLossEntry closes an entry, and waits until the node's answers no longer doubt its own controls.
func (n *openedRelease) closeLossEntry(t *testing.T, what string) {
	t.Helper()
	var id string
	await.Condition(t, "the inbox reports "+what, func() bool {
		err := n.localClient.Inbox(t.Context(), 0, nil, func(entry *apiv1.InboxEntry) error {
			if entry.What == what {
				id = entry.Id
			}
			return nil
		})
		return err == nil && id != ""
	})
	if _, err := n.hub.HandleEntry(t.Context(), &apiv1.HandleEntryRequest{Id: id, State: "done", By: "fixture"}); err != nil {
		t.Fatal(err)
	}
	await.Condition(t, "the loss is accepted", func() bool {
		rows, err := n.localClient.Status(t.Context())
		isInDoubt := func(row *apiv1.StatusRow) bool { return row.OwnControls.GetMissing() || row.OwnControls.GetOld() }
		return err == nil && !slices.ContainsFunc(rows, isInDoubt)
	})
}

// restoreFolder returns a function that recovers a node from the folder of backups.
func (r *release) restoreFolder(t *testing.T) func(string, config.Config) {
	return func(dir string, cfg config.Config) {
		unpack(t, r.file(backupFolderFile), dir)
		if _, err := node.RestoreFrom(t.Context(), cfg, filepath.Join(dir, backupFolder), node.RestoreOptions{}); err != nil {
			t.Fatal(err)
		}
		if _, err := node.Recover(t.Context(), cfg, node.RecoverOptions{}, discardLog); err != nil {
			t.Fatal(err)
		}
	}
}

// continueCounting checks one of the release's payments again, which must not count twice. A new
// payment then gets the rest of the payer's daily limit.
func (n *openedRelease) continueCounting(t *testing.T) {
	t.Helper()
	s := &surveyor{ctx: await.Context(t)}
	pay := func(transaction, payee, amount string) *apiv1.CheckResponse {
		return s.check(n.localClient, map[string]string{
			"transaction_id": transaction, "payer.email": countedPayer, "payee.merchant": payee, "amount": amount, "currency": "HKD",
		})
	}
	pay("O-allowed", "0189/7001", "1000")
	answer := pay("O-new", "0189/7009", "99000")
	if s.err != nil {
		t.Fatal(s.err)
	}
	const rest = 100000 - 1000 - 8000 // the other payments of the day were stopped
	if answer.GetLimitAmount() != rest {
		t.Errorf("the payer may pay %d, want %d: %v", answer.GetLimitAmount(), rest, answer)
	}
}

// undoOwnList takes back the second version of an own list, and expects the first version back.
func (n *openedRelease) undoOwnList(t *testing.T) {
	t.Helper()
	lists, err := n.hub.OwnLists(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	index := slices.IndexFunc(lists, func(list *apiv1.OwnList) bool { return list.Advice == "deny" && len(list.Replaces) > 0 })
	if index < 0 {
		t.Fatalf("no own list has replaced another: %v", lists)
	}
	if _, err := n.hub.UndoOwnList(t.Context(), lists[index].Id); err != nil {
		t.Fatal(err)
	}
	for device, want := range map[string]string{ownKeptDevice: "deny", ownReplacedDevice: "deny", ownAddedDevice: "allow"} {
		if got := n.check(t, "device", device).Advice; got != want {
			t.Errorf("after the undo, %s gets %s, want %s", device, got, want)
		}
	}
}
