package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// answerPayments sends count payments to the busy node, then tops up the node's journal of checks
// to count records.
func (n *network) answerPayments(ctx context.Context, count int) error {
	file, err := n.writeLines("payments.csv", "transaction_id,payer.ip,payer.phone,payee.merchant,amount,currency\n", count, func(i int) string {
		return fmt.Sprintf("T-%d,%s,138%08d,0102/M-%d,%d,CNY", i, address(46, i), i%300_000, i%20_000, 1000+i%9000)
	})
	if err != nil {
		return err
	}
	if err := n.runAs(ctx, busyMember, "check", "--file", file); err != nil {
		return err
	}
	if err := n.testnet(ctx, "stop", "--node", busyNode); err != nil {
		return err
	}
	if err := fillJournal(filepath.Join(n.dir, "net", "nodes", busyNode, "data", "journal"), count); err != nil {
		return err
	}
	return n.testnet(ctx, "restart", "--node", busyNode)
}

// fillJournal adds check records to the journal in dir until it holds count of them. This is needed
// because a node writes at most 5,000 records a second, and so drops most records of a bulk check.
func fillJournal(dir string, count int) (err error) {
	journal, err := store.OpenJournal(dir, store.JournalOptions{Logger: slog.New(slog.DiscardHandler), Keep: (24 * time.Hour).Milliseconds(), Bytes: math.MaxInt64, Alerts: 100_000})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, journal.Close()) }()
	for missing := count - int(journal.Stats().Notes); missing > 0; missing -= 500 {
		notes, now := make([]*store.PaymentNote, min(missing, 500)), time.Now().UnixMilli()
		for i := range notes {
			note := &store.PaymentNote{At: now, Transaction: fmt.Sprint("J-", missing-i), Amount: 1000, Currency: "CNY",
				Phase: risk.PhasePre, Purpose: risk.PurposeScreening, Advice: risk.Allow, Size: journal.Cursor()}
			for _, kind := range []risk.Kind{risk.KindDevice, risk.KindPhone, risk.KindMerchant} {
				lookup := risk.TokenLookup{Kind: kind, Epoch: 1}
				_, _ = rand.Read(lookup.Token[:]) // never fails
				// The subject has one token lookup. The lookup itself is stored in note.Asked.
				note.Subjects, note.Asked = append(note.Subjects, store.NoteSubject{Kind: kind, Asked: 1}), append(note.Asked, lookup)
			}
			notes[i] = note
		}
		if err := journal.Write(notes, now); err != nil {
			return err
		}
	}
	return nil
}

// requestHolds stops the partner's node, then sends the partner count requests to hold (withhold) a
// payment. The requests remain queued at the busy node.
func (n *network) requestHolds(ctx context.Context, count int) error {
	if err := n.testnet(ctx, "stop", "--node", partnerNode); err != nil || count == 0 {
		return err
	}
	file, err := n.writeLines("orders.csv", "order,amount\n", count, func(i int) string { return fmt.Sprintf("T-%d,500.00", i) })
	if err != nil {
		return err
	}
	return n.runAs(ctx, busyMember, "hold", "ask", "--file", file, "--partner", partner, "--currency", "CNY", "--code", "12")
}

// writeLines writes a file with a header and count lines, and returns its path.
func (n *network) writeLines(name, header string, count int, line func(i int) string) (string, error) {
	var text strings.Builder
	text.WriteString(header)
	for i := range count {
		text.WriteString(line(i) + "\n")
	}
	path := filepath.Join(n.dir, name)
	return path, os.WriteFile(path, []byte(text.String()), 0o600)
}

// address returns an IPv4 address with the given first octet. Consecutive numbers map to distinct
// addresses that are spread over the whole /8 range.
func address(firstOctet, number int) string {
	host := uint32(number) * 2_654_435_761 % (1 << 24)
	return fmt.Sprintf("%d.%d.%d.%d", firstOctet, host>>16, host>>8&255, host&255)
}
