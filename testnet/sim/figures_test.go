//go:build guides

package sim

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// dailyTotalsNetwork is a network in which institutions submit encrypted daily payment totals. To
// submit a day's totals is called closing the day.
type dailyTotalsNetwork struct {
	*longRunNetwork
	keys map[string]string // paths of the keys, by institution
}

func (c *dailyTotalsNetwork) addSealingKey(institution string) {
	c.Helper()
	c.keys[institution] = filepath.Join(c.dir, institution+".seal")
	public, err := client.NewSealingKey(c.keys[institution])
	if err != nil {
		c.Fatal(err)
	}
	c.runAs(institution, func(ctx context.Context, _ *client.Client, a *client.Author) (*apiv1.Receipt, error) {
		return a.Do(ctx, &risk.SetSealingKey{Algorithm: risk.HPKE1, Public: public}, nil, nil)
	})
}

func (c *dailyTotalsNetwork) runAt(institution string, run func(ctx context.Context, conn *client.Client) error) error {
	c.Helper()
	conn, err := c.dial("person-"+institution, institution, nil)
	if err != nil {
		c.Fatal(err)
	}
	defer conn.Close()
	if file := c.keys[institution]; file != "" {
		conn.Profile().SealingKeys = []string{file}
	}
	return run(context.Background(), conn)
}

// closeDay closes a day with one payment.
func (c *dailyTotalsNetwork) closeDay(institution, date string, amount int64) error {
	c.Helper()
	var book figures.Book
	day, err := time.ParseInLocation(time.DateOnly, date, time.Local)
	if err == nil {
		err = book.AddWithParties(figures.Parties{}, "", day, figures.Dimensions{Rail: "unionpay", Channel: "app", Scene: "domestic", Currency: "CNY"}, amount)
	}
	if err != nil {
		c.Fatal(err)
	}
	return c.runAt(institution, func(ctx context.Context, node *client.Client) error {
		_, err := days.CloseDays(ctx, node, book.Days(), false, time.Now())
		return err
	})
}

// wantMonthReport checks the report for January 2000 as an institution sees it.
func (c *dailyTotalsNetwork) wantMonthReport(institution, want string) {
	c.Helper()
	var got string
	if err := c.runAt(institution, func(ctx context.Context, node *client.Client) error {
		m, err := days.BuildMonthReport(ctx, node, "2000-01", time.Now())
		if err == nil {
			isUninvolved := func(r figures.Remark) bool { return !slices.Contains(m.Institutions, r.Institution) }
			got = fmt.Sprintf("closed %d, late %v, missing %v", m.Closed, m.Late, slices.DeleteFunc(m.Missing, isUninvolved))
			for _, line := range m.All {
				got += fmt.Sprintf(", %d fen", line.Amount)
			}
		}
		return err
	}); err != nil || got != want {
		c.Errorf("day %d: %s sees %q (%v), want %q", c.day, institution, got, err, want)
	}
}

// Daily totals wait at the institution's node while the hub is down. If that node loses them, it
// fetches them back from the hub. No other node stores them.
func TestClosedDaysReachHubAfterOutage(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		w, cleanup := newLongRunNetwork(t, dir)
		defer cleanup()
		c := &dailyTotalsNetwork{w, map[string]string{}}
		hub, memberNode, uninvolved := w.machines[0], w.machines[1], w.machines[3]
		if hub.Institution != "hub" || memberNode.Institution != "member-1" {
			t.Fatalf("the first nodes belong to %s and %s", hub.Institution, memberNode.Institution)
		}
		if err := c.closeDay("member-1", "1999-12-31", 1); err == nil {
			t.Error("closing a day succeeded without an encryption key")
		}
		c.addSealingKey("hub")
		c.addSealingKey("member-1")

		w.advanceToDay(1)
		if err := c.closeDay("member-1", "2000-01-01", 1_00); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		c.wantMonthReport("hub", "closed 1, late [], missing [], 100 fen")

		w.down = memberNode.Name // so it misses the deadline for January 2
		w.advanceToDay(2)
		c.wantMonthReport("hub", "closed 1, late [], missing [{member-1 2000-01-02 2000-01-02 0}], 100 fen")
		w.down = hub.Name
		w.advanceToDay(3)
		if err := c.closeDay("member-1", "2000-01-02", 20_00); err != nil {
			t.Fatal(err)
		}
		if err := c.closeDay("member-1", "2000-01-03", 300_00); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		w.startNode(hub)
		w.awaitReady()
		time.Sleep(70 * time.Second)
		fullReport := "closed 3, late [{member-1 2000-01-02 2000-01-02 0}], missing [], 32100 fen"
		c.wantMonthReport("hub", fullReport)

		if err := memberNode.halt(); err != nil {
			t.Fatal(err)
		}
		if err := os.RemoveAll(filepath.Join(memberNode.data(), "figures")); err != nil {
			t.Fatal(err)
		}
		w.startNode(memberNode)
		w.awaitReady()
		time.Sleep(70 * time.Second)
		c.wantMonthReport("member-1", fullReport)

		var ciphertextPieces [][]byte
		if err := c.runAt("hub", func(ctx context.Context, node *client.Client) error {
			days, err := node.KeptDays(ctx, "2000-01-01", "2000-01-31", false)
			for _, day := range days {
				ciphertextPieces = append(ciphertextPieces, searchFragments(day.Sealed)...)
			}
			return err
		}); err != nil || len(ciphertextPieces) == 0 {
			t.Fatalf("the hub's node returns no days: %v", err)
		}
		w.checkTextPresence(hub.data(), true, ciphertextPieces...)
		w.checkTextPresence(memberNode.data(), true, ciphertextPieces...)
		w.checkTextPresence(uninvolved.data(), false, ciphertextPieces...) // no other node may store the ciphertext
		w.checkTextPresence(w.backup(uninvolved, "backup"), false, ciphertextPieces...)
	})
}
