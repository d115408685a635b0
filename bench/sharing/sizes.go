package main

import (
	"bytes"
	"context"
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/jobs/scorecard"
)

const (
	generatedDays   = 36
	fullHistoryDays = 28
)

// The generated payments:
//
//   - For 36 days, 3,000 payers buy at 200 honest merchants. One fake shop opens each day, and operates for
//     four days.
//   - Half of the scam victims never complain. All other frauds are discovered after 12 to 36 hours.
//   - Each day, ten stolen accounts pay twice at honest merchants, and ten payers dispute a genuine purchase
//     (friendly fraud).
//   - The dispute rate is thus 1.2% at honest merchants, and 45% at fake shops. Every institution starts
//     without history, and runs decision report each hour on its own payers' frauds.
//
// The false positives come from institutions that have seen only a few of a merchant's payers. One victim among
// three payers is enough for a weak report, and two such reports lead to step_up. Witnesses release the
// merchant, but it takes at least eleven, and they testify only in their next run.
var (
	generatedWorld = demostory.World{Seed: 1, FalseShopDays: 4, StolenAccountsPerDay: 10, FriendlyFraudsPerDay: 10}
	generatedStart = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	networkSizes   = []int{1, 3, 10, 30, 100}
)

// sizeRun is a replay of the generated payments in a network of one size. It counts payments by their payee, not
// by their label, because stopping a friendly fraud at an honest merchant is no success.
type sizeRun struct {
	Institutions int   `json:"institutions"`
	Scam         share `json:"scam"`
	Honest       share `json:"honest"`
	// HonestLater is the part of Honest after fullHistoryDays.
	HonestLater share `json:"honest_later"`
	// ScamAlone and HonestAlone are the results if each institution sees only its own reports.
	ScamAlone   share `json:"scam_alone"`
	HonestAlone share `json:"honest_alone"`
}

type share struct {
	Stopped int `json:"stopped"` // by a listing
	All     int `json:"all"`
}

func (s *share) add(isStopped bool) {
	s.All++
	if isStopped {
		s.Stopped++
	}
}

func (s *share) percent() float64 { return 100 * float64(s.Stopped) / float64(s.All) }

func measureSizes(ctx context.Context, program string) (runs []sizeRun, err error) {
	dir, err := os.MkdirTemp("", "risknet-sharing-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	var payments []demostory.Payment
	for day := range generatedDays {
		payments = append(payments, generatedWorld.Day(generatedStart, day)...)
	}
	for _, size := range networkSizes {
		shared, alone := sizeRun{Institutions: size}, sizeRun{Institutions: 1}
		if err := shared.addReplay(ctx, program, dir, payments); err != nil {
			return nil, err
		}
		byInstitution := make([][]demostory.Payment, size)
		for _, p := range payments {
			byInstitution[p.Payer%size] = append(byInstitution[p.Payer%size], p)
		}
		for _, own := range byInstitution {
			if err := alone.addReplay(ctx, program, dir, own); err != nil {
				return nil, err
			}
		}
		shared.ScamAlone, shared.HonestAlone = alone.Scam, alone.Honest
		runs = append(runs, shared)
	}
	return runs, nil
}

// addReplay replays payments in a network of r's size, and adds the results to r.
func (r *sizeRun) addReplay(ctx context.Context, program, dir string, payments []demostory.Payment) error {
	table, isHonest := []byte("transaction_id,time,payer,payee,amount_decimal,currency,fraud,reported\n"), map[string]bool{}
	for _, p := range payments {
		isHonest[p.Order] = p.Merchant.IsHonest()
		table = fmt.Appendf(table, "%s,%s,%d,%s,%d.%02d,CNY,%t,%s\n", p.Order, p.At.Format(time.RFC3339), p.Payer,
			p.Merchant.Number(), p.Amount/100, p.Amount%100, p.IsFraud && !p.IsSilent, p.KnownAt.Format(time.RFC3339))
	}
	input, answers := filepath.Join(dir, "payments.csv"), filepath.Join(dir, "answers.csv")
	if err := os.WriteFile(input, table, 0o600); err != nil {
		return err
	}
	replay := run{input: []string{input, "--institutions", strconv.Itoa(r.Institutions), "--answers", answers}}
	if err := replay.replay(ctx, program); err != nil {
		return err
	}
	return r.countAnswers(answers, isHonest)
}

func (r *sizeRun) countAnswers(path string, isHonest map[string]bool) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
	if err != nil {
		return err
	}
	id, at, stoppedBy := slices.Index(rows[0], "transaction_id"), slices.Index(rows[0], "time"), slices.Index(rows[0], "stopped_by")
	later := generatedStart.AddDate(0, 0, fullHistoryDays).Format(time.DateOnly)
	for _, row := range rows[1:] {
		isStopped := slices.Contains(strings.Fields(row[stoppedBy]), scorecard.Listings)
		if !isHonest[row[id]] {
			r.Scam.add(isStopped)
			continue
		}
		r.Honest.add(isStopped)
		if row[at] >= later {
			r.HonestLater.add(isStopped)
		}
	}
	return nil
}
