//go:build guides

package usecase_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	apilisting "github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

const (
	defaultDays  = 30
	flagDays     = 20 // for --expires
	extendedDays = 350
)

// lister imports lists of merchants. Its imports have one time, so that their expiries are whole days apart.
type lister struct {
	t      *testing.T
	c      *client.Client
	author *client.Author
	now    time.Time
	files  int
}

func newLister(t *testing.T, n *network, profile string) *lister {
	c := n.connect(profile)
	return &lister{t: t, c: c, author: n.author(c), now: time.Now().Truncate(time.Second)}
}

func (l *lister) inDays(days int) string {
	return l.now.Add(time.Duration(days) * 24 * time.Hour).UTC().Format(time.RFC3339)
}

// file returns the import of a file that is newer than the earlier ones.
func (l *lister) file(name string, lines ...string) usecase.Import {
	l.files++
	request := importOf(risk.KindMerchant, name, strings.Join(lines, "\n")+"\n")
	request.Template = client.NewReport(risk.KindMerchant, l.now)
	request.Input.ModTime = l.now.Add(-time.Hour + time.Duration(l.files)*time.Second)
	return request
}

func (l *lister) sync(name string, lines ...string) usecase.Import {
	request := l.file(name, lines...)
	request.Sync = true
	return request
}

// withVerdicts has the column 审核结果 read as a status.
func withVerdicts(request usecase.Import) usecase.Import {
	request.Input.Options.Columns = []client.Column{
		{Name: "审核结果", Field: "state"}, {Name: "通过", Field: "state:removed"}, {Name: "不通过", Field: "state:listed"}, {Name: "移出日期", Field: "delisted"},
	}
	return request
}

func (l *lister) apply(request usecase.Import) usecase.ImportResult {
	l.t.Helper()
	return applyImport(l.t, l.c, l.author, request)
}

// applyAsPreviewed verifies that a dry run changes nothing, and predicts the figures of the import.
func (l *lister) applyAsPreviewed(request usecase.Import) usecase.ImportResult {
	l.t.Helper()
	request.DryRun = true
	dry := l.apply(request)
	request.DryRun = false
	result := l.apply(request)
	if dry.Size != 0 || dry.Changes == nil || result.Changes == nil || *dry.Changes != *result.Changes {
		l.t.Fatalf("the dry run has predicted %+v, but the import has counted %+v", dry.Changes, result.Changes)
	}
	return result
}

func (l *lister) wantChanges(result usecase.ImportResult, want client.Changes) {
	l.t.Helper()
	if result.Changes == nil || *result.Changes != want {
		l.t.Fatalf("got the changes %+v, want %+v", result.Changes, want)
	}
}

func (l *lister) extend(listing *apiv1.Listing) {
	l.t.Helper()
	plan, err := extension(listing, l.now.Add(extendedDays*24*time.Hour)).Plan(l.t.Context(), l.c)
	must(l.t, err)
	_, err = plan.Apply(l.t.Context(), l.author)
	must(l.t, err)
}

// loseAppeal concedes a complaint about each current listing of an identifier.
func (l *lister) loseAppeal(kind risk.Kind, value string, ground risk.Ground) {
	l.t.Helper()
	for _, listing := range l.currentOf(kind, value) {
		l.concede(listing, ground)
	}
	l.wantUnlisted(kind, value)
}

func (l *lister) concede(listing *apiv1.Listing, ground risk.Ground) {
	l.t.Helper()
	id, err := risk.ParseItemID(listing.Id)
	must(l.t, err)
	_, complaint := complaints.NewComplaintReceipt()
	filing := risk.Filing{Listing: id, Complaint: complaint, Ground: ground}
	_, err = complaints.Complain(l.t.Context(), l.author, []complaints.PreparedComplaint{{Filing: filing, Words: risk.NewBody(nil)}})
	must(l.t, err)
	answer := risk.ComplaintAnswer{Complaint: complaint, Act: risk.Concede}
	_, err = complaints.AnswerComplaints(l.t.Context(), l.author, []complaints.PreparedAct{{ComplaintAnswer: answer, Words: risk.NewBody(nil)}})
	must(l.t, err)
}

func (l *lister) wantUnlisted(kind risk.Kind, value string) {
	l.t.Helper()
	if listings := l.currentOf(kind, value); len(listings) > 0 {
		l.t.Fatalf("%s is listed: %v", value, listings)
	}
}

func (l *lister) lift(lines ...string) *usecase.LiftPlan {
	l.t.Helper()
	input := l.file("notice.csv", lines...).Input
	plan, err := usecase.Lift{Kind: risk.KindMerchant, File: &input, Reason: risk.LiftWithdrawn}.Plan(l.t.Context(), l.c)
	must(l.t, err)
	_, err = plan.Apply(l.t.Context(), l.author, nil)
	must(l.t, err)
	return plan
}

func (l *lister) undo(result usecase.ImportResult) {
	l.t.Helper()
	plan, err := usecase.Undo{From: result.From, To: result.Size}.Plan(l.t.Context(), l.c, nil)
	must(l.t, err)
	_, err = plan.Apply(l.t.Context(), l.author, nil)
	must(l.t, err)
}

func (l *lister) all(merchant string) []*apiv1.Listing {
	l.t.Helper()
	listings, err := l.c.Listings(l.t.Context(), risk.KindMerchant, merchant, 0)
	must(l.t, err)
	return listings
}

func (l *lister) current(merchant string) []*apiv1.Listing {
	l.t.Helper()
	return l.currentOf(risk.KindMerchant, merchant)
}

func (l *lister) currentOf(kind risk.Kind, value string) []*apiv1.Listing {
	l.t.Helper()
	listings, err := l.c.Listings(l.t.Context(), kind, value, 0)
	must(l.t, err)
	return slices.DeleteFunc(listings, func(listing *apiv1.Listing) bool { return apilisting.HasEnded(listing, time.Now()) })
}

// want verifies in how many days each of a merchant's current listings ends.
func (l *lister) want(merchant string, days ...int) {
	l.t.Helper()
	var got []int
	for _, listing := range l.current(merchant) {
		got = append(got, int(time.UnixMilli(listing.ExpiresAtMs).Sub(l.now).Round(24*time.Hour)/(24*time.Hour)))
	}
	slices.Sort(got)
	slices.Sort(days)
	if !slices.Equal(got, days) {
		l.t.Fatalf("the listings of %s end in %v days, want %v", merchant, got, days)
	}
}

type modelKey struct{ list, merchant string }

type modelListing struct {
	days          int
	note          string
	isFromOldFile bool
}

type modelRow struct {
	days      int // zero for the default lifetime; negative for a past expiry
	note      string
	isRemoved bool
}

type modelFile struct {
	isSync, isOld, hasExpiresFlag bool
	endingEarlier                 int
}

type listModel struct {
	listings  map[modelKey]modelListing
	merchants []string
	phones    map[string]string // of the merchants whose rows have two identifiers
	isCleared map[string]bool   // by merchant; its phone's holder has won an appeal
}

// applyRow applies a row, or its absence. It reports whether an undo reverts the change.
func (m *listModel) applyRow(key modelKey, row *modelRow, file *modelFile) (canUndo bool) {
	listing, isListed := m.listings[key]
	mayEnd := !file.isOld || listing.isFromOldFile
	if row == nil || row.isRemoved || row.days < 0 {
		if isListed && (row != nil && row.isRemoved || file.isSync && mayEnd) {
			delete(m.listings, key)
			return true
		}
		return false
	}
	next := modelListing{days: row.days, note: row.note, isFromOldFile: file.isOld && (!isListed || listing.isFromOldFile)}
	mayShorten := mayEnd
	switch {
	case row.days == 0 && file.hasExpiresFlag:
		next.days, mayShorten = flagDays, next.note != listing.note
	case row.days == 0:
		next.days, mayShorten = defaultDays, false
	}
	shortens := next.days < listing.days && mayShorten
	extends := next.days > listing.days && !file.isOld
	if isListed && !shortens && !extends {
		next.days = listing.days
	}
	if shortens {
		file.endingEarlier++
	}
	canUndo = !isListed || shortens || extends || next.note != listing.note
	if canUndo {
		m.listings[key] = next
	}
	return canUndo
}

// playFile imports a random file of one list, and sometimes undoes it.
func (m *listModel) playFile(l *lister, random *rand.Rand) {
	list := []string{"fraud.csv", "20270103.csv"}[random.IntN(2)]
	file := &modelFile{isSync: random.IntN(2) == 0, isOld: random.IntN(5) == 0, hasExpiresFlag: random.IntN(3) == 0}
	join := func(merchant, phone string, rest ...string) string {
		if list == "fraud.csv" {
			merchant, phone = phone, merchant
		}
		return strings.Join(append([]string{merchant, phone}, rest...), ",")
	}
	lines, before := []string{join("merchant", "phone", "expires", "note", "delisted")}, maps.Clone(m.listings)
	var reverted []modelKey
	for _, merchant := range m.merchants {
		var row *modelRow
		key := modelKey{list, merchant}
		if random.IntN(6) > 0 {
			row = &modelRow{days: []int{0, 0, -2, 3, 10, 100, 300, 300}[random.IntN(8)], note: []string{"a", "a", "a", "b"}[random.IntN(4)]}
			var expires, delisted string
			if row.days != 0 {
				expires = l.inDays(row.days)
			}
			if row.isRemoved = row.days >= 0 && random.IntN(8) == 0; row.isRemoved {
				delisted = l.now.Format(time.DateOnly)
			}
			lines = append(lines, join(merchant, m.phones[merchant], expires, row.note, delisted))
		}
		if m.applyRow(key, row, file) {
			reverted = append(reverted, key)
		}
	}
	request := l.file(list, lines...)
	request.Sync, request.Anyway, request.Input.Options.Format = file.isSync, true, client.FormatCSV
	request.Input.Options.Columns = []client.Column{{Name: "note", Field: "note"}}    // it holds no verdict
	request.Input.ModTime = time.Now().Add(time.Duration(l.files) * time.Millisecond) // after any extension
	if file.isOld {
		request.Input.ModTime = l.now.Add(-2 * time.Hour)
	}
	if request.HasChosenExpiry = file.hasExpiresFlag; file.hasExpiresFlag {
		must(l.t, request.Template.Set("expires", l.inDays(flagDays)))
	}
	l.t.Logf("%s %+v: %q", list, *file, lines[1:])
	result := l.applyAsPreviewed(request)
	if result.CanUndo != (len(reverted) > 0) || result.Changes.EndingEarlier != file.endingEarlier {
		l.t.Fatalf("got %+v and CanUndo %v, but the model has changed %v", result.Changes, result.CanUndo, reverted)
	}
	if !result.CanUndo || random.IntN(4) > 0 {
		return
	}
	l.t.Log("undo")
	l.undo(result)
	for _, key := range reverted {
		if m.listings[key] = before[key]; m.listings[key].days == 0 {
			delete(m.listings, key)
		}
	}
}

// playStep imports a file, or else lifts, extends or appeals a merchant's listing.
func (m *listModel) playStep(l *lister, random *rand.Rand) {
	merchant := m.merchants[random.IntN(len(m.merchants))]
	keys := m.keysOf(merchant)
	isCase := m.phones[merchant] != "" && !m.isCleared[merchant]
	switch choice := random.IntN(16); {
	case choice < 2:
		l.t.Log("lift", merchant)
		if l.lift(merchant); len(keys) == 1 {
			delete(m.listings, keys[0])
		}
	case choice < 6 && !isCase && len(keys) == 1 && m.listings[keys[0]].days < extendedDays:
		l.t.Log("extend", merchant)
		l.extend(l.current(merchant)[0])
		m.listings[keys[0]] = modelListing{days: extendedDays, note: m.listings[keys[0]].note}
	case choice < 5 && isCase && len(keys) > 0:
		l.t.Log("appeal", merchant)
		l.loseAppeal(risk.KindPhone, m.phones[merchant], risk.NotMe)
		m.isCleared[merchant] = true
	default:
		m.playFile(l, random)
	}
}

func (m *listModel) keysOf(merchant string) []modelKey {
	return slices.DeleteFunc(slices.Collect(maps.Keys(m.listings)), func(key modelKey) bool { return key.merchant != merchant })
}

func TestListEndsAgreeWithTheModel(t *testing.T) {
	t.Parallel()
	for seed := range uint64(8) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			l := newLister(t, startNetwork(t, 1), "hub")
			random := rand.New(rand.NewPCG(seed, 0))
			model := &listModel{
				listings: map[modelKey]modelListing{}, isCleared: map[string]bool{},
				merchants: []string{"0102/A", "0102/B", "0102/C", "0102/D"}, // too few for the guard against another list
				phones:    map[string]string{"0102/C": "13800138003", "0102/D": "13800138004"},
			}
			// The network takes no further listing of a subject that has eight, ended ones included.
			isFull := func(merchant string) bool { return len(l.all(merchant)) > risk.MaxParallelListings }
			for step := 0; step < 80 && !slices.ContainsFunc(model.merchants, isFull); step++ {
				model.playStep(l, random)
				for _, merchant := range model.merchants {
					var days []int
					for _, key := range model.keysOf(merchant) {
						days = append(days, model.listings[key].days)
					}
					l.want(merchant, days...)
					if model.isCleared[merchant] {
						l.wantUnlisted(risk.KindPhone, model.phones[merchant])
					}
				}
			}
		})
	}
}

func TestShortening(t *testing.T) {
	t.Parallel()
	n := startNetwork(t, 1)
	run := func(name string, test func(t *testing.T, l *lister)) {
		t.Run(name, func(t *testing.T) { test(t, newLister(t, n, "hub")) })
	}

	run("a long list revises only its corrected rows, and only once", func(t *testing.T, l *lister) {
		table := func(corrected int) []string {
			lines := []string{"merchant,expires"}
			for i := range 3 * risk.MaxItems {
				days := 300
				if i%10 == 3 {
					days = corrected
				}
				lines = append(lines, fmt.Sprintf("0102/LONG%d,%s", i, l.inDays(days)))
			}
			return lines
		}
		l.apply(l.sync("long.csv", table(300)...))
		corrected := l.applyAsPreviewed(l.sync("long.csv", table(3)...))
		l.wantChanges(corrected, client.Changes{Unchanged: corrected.Read - 154, EndingEarlier: 154})
		if corrected.Revised != 154 || corrected.Unchanged != corrected.Read-154 {
			t.Errorf("the correction: %+v", corrected.ImportResult)
		}
		if again := l.apply(l.sync("long.csv", table(3)...)); again.Unchanged != again.Read || again.CanUndo {
			t.Errorf("the next night: %+v", again.ImportResult)
		}
		l.want("0102/LONG3", 3)
		l.want("0102/LONG1533", 3)
		l.want("0102/LONG1534", 300)
		l.undo(corrected)
		l.want("0102/LONG3", 300)
		l.want("0102/LONG1533", 300)
	})

	run("a case is shortened, and its past expiry does not hold back a sync", func(t *testing.T, l *lister) {
		table := func(days int) usecase.Import {
			return l.sync("cases.csv", "merchant,phone,code,expires", "0102/CASE,13800138000,12,"+l.inDays(days), "0102/OTHER,,13,")
		}
		l.apply(table(300))
		l.apply(table(3))
		l.want("0102/CASE", 3)
		must(t, l.apply(table(-2)).HeldBack)
		l.want("0102/CASE")
	})

	run("past expiries do not get around the size guard", func(t *testing.T, l *lister) {
		l.apply(l.sync("cards.csv", "merchant,expires", "0102/GUARDED,"+l.inDays(300)))
		if result := l.apply(l.sync("cards.csv", "merchant,expires", "0102/GUARDED,"+l.inDays(-2))); result.HeldBack == nil {
			t.Error("the sync was not held back")
		}
		l.want("0102/GUARDED", 300)
	})

	run("of two rows, the later end applies", func(t *testing.T, l *lister) {
		for night := range 3 {
			result := l.apply(l.file("twice.csv", "merchant,expires", "0102/TWICE,"+l.inDays(300), "0102/TWICE,"+l.inDays(3)))
			if l.want("0102/TWICE", 300); result.Revised > 0 {
				t.Errorf("night %d has revised the listing", night)
			}
		}
	})

	run("a row's period shortens even if it equals the default", func(_ *testing.T, l *lister) {
		l.apply(l.file("period.csv", "merchant,expires", "0102/PERIOD,300d"))
		l.apply(l.file("period.csv", "merchant,expires", "0102/PERIOD,720h"))
		l.want("0102/PERIOD", defaultDays)
	})

	run("a single report with --here shortens its listing", func(t *testing.T, l *lister) {
		for _, days := range []int{300, 3} {
			request := usecase.Import{Template: client.NewReport(risk.KindDevice, l.now), HasChosenExpiry: true, Here: new(risk.Deny)}
			request.Input.Value = "single"
			must(t, request.Template.Set("expires", l.inDays(days)))
			l.apply(request)
		}
		listings, err := l.c.Listings(t.Context(), risk.KindDevice, "single", 0)
		must(t, err)
		if want := l.now.Add(72 * time.Hour).UnixMilli(); len(listings) != 1 || listings[0].ExpiresAtMs != want {
			t.Errorf("got %v, want one listing that ends at %d", listings, want)
		}
	})

	run("a program shortens with one command, but not by default", func(t *testing.T, l *lister) {
		for _, step := range []struct {
			expires, note string
			days          int
		}{{"300d", "a", 300}, {"", "b", 300}, {"10d", "b", 10}, {"3d", "b", 3}} {
			request := usecase.Import{Template: client.NewReport(0, l.now), HasChosenExpiry: step.expires != "", Source: "program/p"}
			request.Input.Case = map[string]string{"merchant": "0102/PROGRAM"}
			must(t, request.Template.Set("expires", step.expires))
			must(t, request.Template.Set("note", step.note))
			plan, err := request.Plan(t.Context(), l.c)
			must(t, err)
			command, err := plan.Command(t.Context())
			must(t, err)
			signed, err := command.Sign(l.author)
			must(t, err)
			_, err = l.author.Send(t.Context(), signed)
			must(t, err)
			l.want("0102/PROGRAM", step.days)
		}
	})

	run("a numbered file takes over the listings without a list name", func(t *testing.T, l *lister) {
		pipe := l.file("", "merchant,code,expires", "0102/KEPT,15,300d", "0102/ALSO,15,300d", "0102/GONE,15,300d")
		l.apply(pipe) // as an earlier release imported a numbered file
		must(t, l.apply(l.sync("20270104.csv", "merchant,code", "0102/KEPT,15", "0102/ALSO,15")).HeldBack)
		must(t, l.apply(l.sync("nightly.csv", "merchant,code", "0102/NIGHTLY,15")).HeldBack)
		l.want("0102/KEPT", 300)
		l.want("0102/GONE")
	})

	run("a suspended case without a list name gets no twin", func(t *testing.T, l *lister) {
		lines := []string{"merchant,device,code", "0102/STOPPED,stopped,17"}
		l.apply(l.file("", lines...))
		id, err := risk.ParseItemID(l.current("0102/STOPPED")[0].Id)
		must(t, err)
		note := risk.NewBody(nil)
		suspension := risk.Item{Op: risk.ItemSuspend, Target: id, Commitment: note.Commit()}
		_, err = l.author.Do(t.Context(), &risk.Listings{}, []risk.Item{suspension}, []risk.Body{note})
		must(t, err)
		result := l.apply(l.file("20270104.csv", lines...))
		if got := l.current("0102/STOPPED"); result.Suspended != 1 || len(got) != 1 || got[0].State != risk.Suspended.String() {
			t.Errorf("got %+v and %v", result.ImportResult, got)
		}
	})

	run("a numbered file moves a case without a list name, with its exception", func(t *testing.T, l *lister) {
		pipe := l.file("", "merchant,device,code,expires", "0102/MOVES,moves,16,300d")
		pipe.Here = new(risk.HoldFunds)
		l.apply(pipe)
		old := l.current("0102/MOVES")[0]
		moved := l.apply(l.file("20270104.csv", "merchant,device,code", "0102/MOVES,moves,16"))
		l.want("0102/MOVES", 300)
		id, err := risk.ParseItemID(l.current("0102/MOVES")[0].Id)
		must(t, err)
		if e := exceptionOf(t, l.c, "moves"); moved.Moved != 1 || e.ListedAtLeaf < id.Leaf {
			t.Errorf("moved %d, and the exception of %s is %v", moved.Moved, id, e)
		}
		l.undo(moved)
		if restored := l.current("0102/MOVES"); len(restored) != 1 || restored[0].Id != old.Id {
			t.Errorf("after the undo: %v", restored)
		}
	})
}

func TestNoticeOfRemoval(t *testing.T) {
	t.Parallel()
	n := startNetwork(t, 1)
	l := newLister(t, n, "hub")
	today := l.now.Format(time.DateOnly)
	for i, notice := range [][]string{
		{"商户号,解除日期", "%s," + today},
		{"商户号,状态", "%s,已解除"},
		{"商户号,状态,是否解除", "%s,正常,是"},
		{"merchant,deleted", "%s," + today},
	} {
		merchant := fmt.Sprint("0102/NOTICE", i)
		notice[1] = fmt.Sprintf(notice[1], merchant)
		l.apply(l.file("fraud.csv", "商户号,风险类型", merchant+",12"))
		if result := l.apply(l.file("notice.csv", notice...)); result.HeldBack == nil || result.Accepted > 0 {
			t.Errorf("%q was imported without an error: %+v", notice, result.ImportResult)
		}
		l.lift(notice...)
		l.want(merchant)
		must(t, l.apply(l.file("notice.csv", notice...)).HeldBack)
	}

	l.apply(l.file("fraud.txt", "0102/ONE", "0102/BOTH", "0102/DISPUTED", "0102/STAYS", "0102/LATER"))
	l.apply(l.file("other.txt", "0102/BOTH"))
	disputed, err := risk.ParseItemID(l.current("0102/DISPUTED")[0].Id)
	must(t, err)
	_, id := complaints.NewComplaintReceipt()
	filing := risk.Filing{Listing: disputed, Complaint: id, Ground: risk.WrongFacts}
	_, err = complaints.Complain(t.Context(), l.author, []complaints.PreparedComplaint{{Filing: filing, Words: risk.NewBody(nil)}})
	must(t, err)
	plan := l.lift("merchant,delisted", "0102/ONE,"+today, "0102/ONE,"+today, "0102/BOTH,"+today, "0102/DISPUTED,"+today,
		"0102/STAYS,", "0102/LATER,"+l.inDays(5), "0102/UNKNOWN,"+today, "4711,"+today)
	var skipped []int
	for _, s := range plan.Skipped {
		skipped = append(skipped, s.Line)
	}
	if len(plan.IDs) != 1 || !plan.CanUndo || !slices.Equal(skipped, []int{4, 5, 7, 8, 9}) {
		t.Errorf("lifted %v and skipped %v", plan.IDs, plan.Skipped)
	}
	l.want("0102/ONE")
	l.want("0102/BOTH", defaultDays, defaultDays)
	l.want("0102/STAYS", defaultDays)
}

func TestNoticeLiftsOnlyItsRemovals(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	l.apply(l.file("fraud.txt", "0102/GOES", "0102/STAYS"))
	for _, notice := range [][]string{
		{"商户号,处理结果", "0102/GOES,解除", "0102/STAYS,维持"},
		{"商户号,解除状态", "0102/GOES,已解除", "0102/STAYS,未解除"},
		{"商户号,审核结论", "0102/GOES,同意移出", "0102/STAYS,不同意"},
		{"merchant,date removed", "0102/GOES," + l.inDays(-1), "0102/STAYS,"},
	} {
		input := l.file("notice.csv", notice...).Input
		plan, err := usecase.Lift{Kind: risk.KindMerchant, File: &input, Reason: risk.LiftWithdrawn}.Plan(t.Context(), l.c)
		if err == nil && len(plan.IDs) != 1 || err != nil && problem.FieldOf(err) != "column" {
			t.Errorf("%q: got %+v, %v", notice, plan, err)
		}
	}
	l.lift("merchant,delisted", "0102/GOES,"+l.inDays(-1), "0102/STAYS,"+l.inDays(-9), "0102/STAYS,")
	l.want("0102/GOES")
	l.want("0102/STAYS", defaultDays)
	input := l.file("notice.csv", "商户号,商户名称,解除原因", "0102/STAYS,某某便利店,已整改").Input
	request := usecase.Lift{Kind: risk.KindMerchant, File: &input, Reason: risk.LiftWithdrawn}
	if _, err := request.Plan(t.Context(), l.c); problem.FieldOf(err) != "column" {
		t.Errorf("a script may lift beside a remark: %v", err)
	}
	request.IsAttended = true
	if plan, err := request.Plan(t.Context(), l.c); err != nil || len(plan.IDs) != 1 || !plan.Warnings.Has(usecase.WarnVerdictColumns) {
		t.Errorf("a person gets %+v, %v", plan, err)
	}
	l.lift("商户号,商户名称", "0102/STAYS,某某便利店", "0102/OTHER,某某超市")
	l.want("0102/STAYS")
}

func TestNoticeLeavesLaterListings(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	day := func(days int) string { return l.now.AddDate(0, 0, days).Format(time.DateOnly) }
	for _, title := range []string{"解除日期", "deleted"} {
		l.apply(l.file("fraud.csv", "merchant,occurred_to",
			"0102/REPORTEDLATER,", "0102/FRAUDLATER,"+day(-2), "0102/LATENOTICE,"+day(-9), "0102/SAMEDAY,"+day(-3), "0102/TODAY,"+day(0)))
		plan := l.lift("商户号,"+title,
			"0102/REPORTEDLATER,"+day(-300), "0102/FRAUDLATER,"+day(-4), "0102/LATENOTICE,"+day(-6), "0102/SAMEDAY,"+day(-3), "0102/TODAY,"+day(0))
		if len(plan.IDs) != 3 || len(plan.Skipped) != 2 || plan.Skipped[1].Line != 3 || len(plan.Skipped[1].Listings) != 1 {
			t.Errorf("%s: lifted %v and skipped %v", title, plan.IDs, plan.Skipped)
		}
		l.want("0102/REPORTEDLATER", defaultDays)
		l.want("0102/FRAUDLATER", defaultDays)
	}
}

func TestARefusedRemovalLeavesItsListing(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	l.apply(l.file("fraud.csv", "merchant,phone", "0102/GRANTED,", "0102/REFUSED,13800138000"))
	past, soon := l.inDays(-1), l.inDays(3)
	for _, notice := range []struct {
		lines []string
		want  client.Changes
	}{
		{[]string{"商户号,审核结果,移出日期", "0102/GRANTED,通过," + past, "0102/REFUSED,不通过," + past}, client.Changes{}},
		{[]string{"商户号,审核结果,移出日期", "0102/GRANTED,通过," + soon, "0102/REFUSED,," + soon}, client.Changes{Rejected: 2}},
		{[]string{"商户号,手机号,结论,移出日期", "0102/REFUSED,13800138000,不成立," + soon, "0102/GRANTED,,成立," + soon}, client.Changes{Rejected: 2}},
		{[]string{"商户号,结论,移出日期", "0102/REFUSED,不成立," + past, "0102/GRANTED,成立," + soon}, client.Changes{Rejected: 1}},
		{[]string{"商户号,是否同意,移出日期", "0102/REFUSED,否," + soon}, client.Changes{Rejected: 1}},
		{[]string{`{"merchant":"0102/REFUSED","verdict":"rejected","delisted":"` + soon + `"}`}, client.Changes{Rejected: 1}},
	} {
		result := l.applyAsPreviewed(l.file("fraud.csv", notice.lines...))
		if l.wantChanges(result, notice.want); problem.FieldOf(result.HeldBack) != "column" {
			t.Errorf("%v: the import has the error %v", notice.lines, result.HeldBack)
		}
		l.want("0102/REFUSED", defaultDays)
	}
	l.want("0102/GRANTED", defaultDays)
	attended := l.file("fraud.csv", "商户号,审核结果,移出日期", "0102/GRANTED,通过,"+soon, "0102/UNLISTED,通过,"+soon)
	attended.IsAttended = true
	l.wantChanges(l.applyAsPreviewed(attended), client.Changes{EndingEarlier: 1, Rejected: 1})
	l.want("0102/GRANTED", 3)
	l.want("0102/UNLISTED")
	l.wantChanges(l.applyAsPreviewed(l.sync("fraud.csv", "商户号,手机号,是否解除,移出日期",
		"0102/GRANTED,,是,"+past, "0102/REFUSED,13800138000,否,"+past, "0102/NEW,,否,")), client.Changes{New: 1, Lifted: 1})
	l.want("0102/REFUSED", defaultDays)
}

func TestANoticeDoesNotBecomeAList(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	for _, test := range []struct {
		name, source, date string
		isRefused          bool
	}{
		{"商户解除通知0104.csv", "", l.inDays(3), true},
		{"Removal-Notice.csv", "", "", true},
		{"解除通知.csv", "", l.inDays(-1), false},
		{"解除通知.csv", "fraud", l.inDays(3), false},
		{"列入及解除通知.csv", "", "", false},
		{"解除通知/fraud.csv", "", l.inDays(3), false},
	} {
		request := l.file(test.name, "商户号,解除日期", "0102/CLEARED,"+test.date)
		request.Source = test.source
		if _, err := request.Plan(t.Context(), l.c); (err != nil) != test.isRefused || err != nil && problem.FieldOf(err) != "file" {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}

func TestADistantDateOfRemovalDoesNotApplyTheDefaultLifetime(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	l.apply(l.file("fraud.csv", "merchant,note,expires", "0102/LATER,ring,"+l.inDays(300), "0102/SOONER,ring,"+l.inDays(300)))
	result := l.applyAsPreviewed(l.file("fraud.csv", "merchant,delisted", "0102/LATER,"+l.inDays(340), "0102/SOONER,"+l.inDays(200)))
	l.wantChanges(result, client.Changes{Changed: 1, EndingEarlier: 1})
	l.want("0102/LATER", 300)
	l.want("0102/SOONER", 200)
}

func TestASyncDropsCasesBesideASingleListing(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	lines := []string{"merchant,phone", "0102/SINGLE,"}
	for i := range 20 {
		lines = append(lines, fmt.Sprintf("0102/CASE%d,136000000%02d", i, i))
	}
	l.apply(l.sync("cases.csv", lines...))
	result := l.applyAsPreviewed(l.sync("cases.csv", lines[:16]...))
	must(t, result.HeldBack)
	l.want("0102/CASE19")
}

func TestAFutureDateOfRemovalKeepsARefusedEntryOfAnOwnList(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	for _, step := range []struct {
		isConfirmed bool
		days        int
		isHeldBack  bool // so the entry keeps its earlier end
	}{{false, 20, false}, {false, 20, false}, {false, 3, true}, {false, 3, true}, {true, 3, false}} {
		request := l.sync("own.csv", "商户号,审核结果,移出日期", "0102/A,,", "0102/B,不通过,"+l.inDays(step.days))
		request.IsAttended = step.isConfirmed
		request.Here, request.OnlyHere = new(risk.Deny), true
		result := l.apply(request)
		q := &client.Question{}
		must(t, q.Set("payee.merchant", "0102/B"))
		answer, err := l.c.Check(t.Context(), q)
		must(t, err)
		left := time.UnixMilli(answer.Reasons[0].ExpiresAtMs).Sub(l.now)
		if isLong := left > 10*24*time.Hour; (result.HeldBack != nil) != step.isHeldBack || isLong != (step.isHeldBack || step.days == 20) {
			t.Fatalf("%+v: the entry ends in %v, and the error is %v", step, left, result.HeldBack)
		}
	}
}

func TestARefusedRemovalKeepsTheLongestEntryOfAnOwnList(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	apply := func(isSync bool, rows ...string) usecase.ImportResult {
		request := l.file("own.csv", append([]string{"商户号,审核结果,移出日期"}, rows...)...)
		request.Sync, request.Here, request.OnlyHere = isSync, new(risk.Deny), true
		return l.apply(withVerdicts(request))
	}
	apply(false, "0102/A,,", "0102/C,,", "0102/D,,", "0102/B,,"+l.inDays(3))
	apply(false, "0102/B,,"+l.inDays(20))
	result := apply(true, "0102/A,,", "0102/C,,", "0102/D,,", "0102/B,不通过,"+l.inDays(3))

	q := &client.Question{}
	must(t, q.Set("payee.merchant", "0102/B"))
	answer, err := l.c.Check(t.Context(), q)
	must(t, err)
	if left := time.UnixMilli(answer.Reasons[0].ExpiresAtMs).Sub(l.now); left < 20*24*time.Hour {
		t.Errorf("the entry ends in %v, want 20 days or more; the error is %v", left, result.HeldBack)
	}
}

func TestASyncOfAnOwnListKeepsOnlyTheRefusedEntry(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	apply := func(rows ...string) error {
		request := withVerdicts(l.sync("own.csv", append([]string{"商户号,审核结果,移出日期", "0102/STAYS,,"}, rows...)...))
		request.Here, request.OnlyHere = new(risk.Deny), true
		return l.apply(request).HeldBack
	}
	must(t, apply("0102/REFUSED,,", "0102/GRANTED,,", "0102/DROPPED,,"))
	for range 2 {
		if err := apply("0102/REFUSED,不通过,"+l.inDays(-1), "0102/GRANTED,通过,"+l.inDays(-1)); problem.FieldOf(err) != "column" {
			t.Errorf("the refused removal has the error %v", err)
		}
		for merchant, want := range map[string]bool{"STAYS": true, "REFUSED": true, "GRANTED": false, "DROPPED": false} {
			if isDenied(t, l.c, "payee.merchant=0102/"+merchant) != want {
				t.Errorf("%s: denied is not %t", merchant, want)
			}
		}
	}
}

func TestAPlannedRemovalPassesWithAnOutdatedStatus(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	for _, date := range []time.Time{l.now.Add(time.Hour), l.now.Add(-time.Hour)} { // both ends of the planned day
		must(t, l.apply(l.sync("list.csv", "商户号,名单状态,解除日期", "0102/A,有效,", "0102/OLD,已解除,"+l.inDays(-100),
			"0102/PLANNED,有效,"+date.UTC().Format(time.RFC3339))).HeldBack)
	}
	l.want("0102/PLANNED")
}

// A list may give every subject a planned date of removal, once the user has mapped that column.
func TestAListWithPlannedRemovalsIsNoNotice(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	lines := []string{"商户号,审核结果,处理结果,移出日期", "0102/HISTORY,不通过,关停," + l.inDays(-400), "0102/APPEALED,,冻结," + l.inDays(20)}
	for i := range 150 { // more than are looked up one by one
		lines = append(lines, fmt.Sprintf("0102/SHOP%d,不通过,%s,%s", i, []string{"冻结", "关停"}[i%2], l.inDays(20)))
	}
	var columns []client.Column
	apply := func(want client.Changes) error {
		t.Helper()
		request := l.sync("refused.csv", lines...)
		request.Input.Options.Columns = columns
		result := l.applyAsPreviewed(request)
		l.wantChanges(result, want)
		return result.HeldBack
	}
	must(t, apply(client.Changes{Rejected: 151}))
	columns = []client.Column{{Name: "移出日期", Field: "delisted"}}
	must(t, apply(client.Changes{New: 151}))
	columns = nil
	must(t, apply(client.Changes{Unchanged: 151}))
	lines = lines[:len(lines)-1]
	must(t, apply(client.Changes{Unchanged: 150, Lifted: 1}))
	lines[len(lines)-1] = "0102/SHOP148,不通过,冻结," + l.inDays(3)
	if err := apply(client.Changes{Unchanged: 149, Rejected: 1}); problem.FieldOf(err) != "column" {
		t.Errorf("the refused removal has the error %v", err)
	}
	l.want("0102/SHOP148", 20)
}

func TestAnImportLiftsOnlyWhatItsNoticeClears(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	day := func(days int) string { return l.now.AddDate(0, 0, days).Format(time.DateOnly) }
	l.apply(l.file("fraud.csv", "merchant,phone,occurred_to", "0102/GRANTED,,", "0102/REFUSED,,", "0102/LATER,13800138000,", "0102/FRAUD,,"+day(-1)))

	result := l.applyAsPreviewed(withVerdicts(l.file("fraud.csv", "商户号,审核结果,移出日期", "0102/GRANTED,通过,"+day(0), "0102/REFUSED,不通过,"+day(0), "0102/NEW,,")))
	if l.wantChanges(result, client.Changes{New: 1, Lifted: 1}); problem.FieldOf(result.HeldBack) != "column" {
		t.Errorf("the mixed notice has the error %v", result.HeldBack)
	}
	l.want("0102/REFUSED", defaultDays)
	if text := problem.ForConsole(result.HeldBack.Error(), result.HeldBack); strings.Contains(text, "--column") {
		t.Errorf("the console names a flag: %s", text)
	}

	export := []string{"商户号,手机号,审核结果,移出日期",
		"0102/GRANTED,,通过," + day(0), "0102/REFUSED,,不通过,", "0102/LATER,13800138000,通过," + day(-300), "0102/FRAUD,,通过," + day(-3), "0102/NEW,,,"}
	for range 2 {
		result = l.applyAsPreviewed(withVerdicts(l.file("fraud.csv", export...)))
		must(t, result.HeldBack)
		l.wantChanges(result, client.Changes{Unchanged: 2})
		for _, merchant := range []string{"0102/LATER", "0102/FRAUD"} {
			id := l.current(merchant)[0].Id
			if !slices.ContainsFunc(result.Warnings, func(w usecase.Warning) bool { return slices.Contains(strings.Fields(w.Text.String()), id) }) {
				t.Errorf("%s is not named in %v", id, result.Warnings)
			}
		}
	}
	l.want("0102/GRANTED")

	// For a sync, the file lacks those subjects.
	l.wantChanges(l.applyAsPreviewed(withVerdicts(l.sync("fraud.csv", export...))), client.Changes{Unchanged: 2, Lifted: 2})
}

func TestAnIdentifierThatWasDeletedFromItsRowEnds(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	const header = "merchant,device,code"
	l.apply(l.file("fraud.csv", header, "0102/DELETED,deleted,12", "0102/SPREAD,spread,12", "0102/ABSENT,absent,12", "0102/OTHER,other,12"))
	l.apply(l.file("fraud.csv", "merchant,code", "0102/DELETED,12")) // a file without the column says nothing about devices
	rows := []string{header, "0102/DELETED,,12", "0102/SPREAD,,12", ",spread,12", "0102/NEW,other,12"}
	for _, want := range []int{1, 0} {
		if result := l.applyAsPreviewed(l.file("fraud.csv", rows...)); result.Lifted != want || result.HeldBack != nil {
			t.Fatalf("lifted %d, want %d; %v", result.Lifted, want, result.HeldBack)
		}
	}
	l.wantUnlisted(risk.KindDevice, "deleted")
	for _, merchant := range []string{"0102/DELETED", "0102/SPREAD", "0102/ABSENT", "0102/OTHER"} {
		l.want(merchant, defaultDays)
	}
	l.apply(l.file("fraud.csv", `{"merchant":"0102/ABSENT","device":"","code":12}`))
	l.wantUnlisted(risk.KindDevice, "absent")
}

func TestAnUnknownStatusNeitherListsNorLifts(t *testing.T) {
	t.Parallel()
	l := newLister(t, startNetwork(t, 1), "hub")
	l.apply(l.file("fraud.csv", "merchant", "0102/A", "0102/B", "0102/GONE"))
	result := l.applyAsPreviewed(l.sync("fraud.csv", "商户号,状态", "0102/A,已冻结", "0102/B,待复核", "0102/NEW,待复核"))
	l.wantChanges(result, client.Changes{Unchanged: 1, Rejected: 2, Lifted: 1})
	l.want("0102/B", defaultDays)
	l.want("0102/NEW")
}
