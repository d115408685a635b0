//go:build guides

package mistakes

import (
	"errors"
	"fmt"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

// listFile is a file to import, with the flags of the command.
type listFile struct {
	merchants merchantSet
	source    string
	edition   int // another edition revises a listing, and is new evidence
	expires   string
	isSync    bool
}

func listFileOf(s step) listFile {
	file := listFile{merchants: s.merchants, source: "closed", edition: 1 + s.variant%3, expires: "180d"}
	if s.variant%4 == 3 {
		file.expires = "30d"
	}
	if s.variant >= 14 {
		file.source = "other"
	}
	return file
}

func (g *game) importList(s step) {
	if s.merchants != 0 {
		g.importFile(s.side, listFileOf(s))
	}
}

func (g *game) syncList(s step) {
	file := listFileOf(s)
	file.isSync = true
	g.importFile(s.side, file)
}

func (g *game) importFile(reporter int, file listFile) {
	p, verb := g.reporters[reporter], "imports"
	if file.isSync {
		verb = "syncs"
	}
	g.tell("%s %s %v (list %q, edition %d, for %s)",
		p.name, verb, file.merchants.members(), file.source, file.edition, file.expires)
	preview := g.runImporter(p, file, nil)
	result := g.runImporter(p, file, p.author)
	g.tellResult("%d new, %d revised, %d lifted, %d rejected",
		result.Accepted, result.Revised, result.Lifted, result.Rejected)
	if file.isSync {
		g.verifySyncPreview(preview, result)
	}
	if !result.CanUndo {
		g.observeForeignChange()
		return
	}
	g.tellResult("range %s", result.LedgerRange())
	g.observeChange(&change{reporter: reporter, from: result.From, to: result.Size})
}

// runImporter imports a file as `list import --yes` does. If to is nil, it is a dry run.
func (g *game) runImporter(p *party, file listFile, to client.Sender) client.ImportResult {
	template := client.NewReport(risk.KindMerchant, wallclock.Now())
	for _, field := range [][2]string{
		{"code", "9"},
		{"tier", fmt.Sprint(max(2, file.edition))},
		{"expires", file.expires},
		{"note", fmt.Sprint("edition ", file.edition)},
		{"reference", fmt.Sprint("case-", file.edition)},
	} {
		mustSucceed(template.Set(field[0], field[1]))
	}
	options := client.RowOptions{Format: client.FormatValues}
	rows := must(template.OpenRows(strings.NewReader(file.merchants.file()), wallclock.Now(), options))
	importer := &client.Importer{Template: template, To: to, Source: file.source, Sync: file.isSync, Anyway: true}
	importer.Reject = func(client.Reject) error { return nil }
	if file.isSync {
		importer.Standing = p.Client
	}
	mustSucceed(p.PrepareImport(g.ctx, importer, p.author.Reporter))
	result, err := importer.Run(g.ctx, rows)
	if _, isShrunk := errors.AsType[*client.ShrunkError](err); !isShrunk {
		mustSucceed(err)
	}
	return result
}

func (g *game) withdraw(s step) {
	listings := g.now.filter(isCurrent, s.slots()...)
	if len(listings) == 0 {
		return
	}
	p := g.reporters[s.side]
	g.tell("%s withdraws %s", p.name, g.now.name(listings...))
	receipt := must(client.Lift(g.ctx, p.author, risk.LiftWithdrawn, "", idsOf(listings)...))
	g.tellResult("range %d-%d", receipt.Leaf, receipt.Leaf+1)
	g.observeChange(&change{reporter: s.side, from: receipt.Leaf, to: receipt.Leaf + 1})
}

func (g *game) liftAsError(s step) {
	listings := g.now.filter(isCurrent, s.slots()...)
	if len(listings) == 0 {
		return
	}
	p := g.reporters[s.side]
	if s.variant >= 12 {
		p = g.hub
	}
	g.tell("%s lifts %s as errors", p.name, g.now.name(listings...))
	must(client.Lift(g.ctx, p.author, risk.LiftWrongReport, "", idsOf(listings)...))
	g.accounts.recordFinding(s.merchants.members()...)
	g.observeForeignChange()
}

type complaint struct {
	id    risk.ID
	place slot
}

func (g *game) complain(s step) {
	l, isFound := latest(g.now.filter(isCurrent, s.slots()...), s.age)
	if !isFound {
		return
	}
	filer := g.acquirer[0]
	_, id := complaints.NewComplaintReceipt()
	filing := risk.Filing{Listing: must(risk.ParseItemID(l.Id)), Complaint: id, Ground: risk.WrongFacts}
	g.tell("%s complains about %s", filer.name, g.now.name(l))
	preview := must(filer.ComplaintRefusals(g.ctx, filing.Listing))
	prepared := []complaints.PreparedComplaint{{Filing: filing, Words: risk.NewBody(nil)}}
	result := must(complaints.Complain(g.ctx, filer.author, prepared)).Outcomes[0]
	g.tellResult("%s %s", result.Status, result.Refusal)
	g.verifyComplaintPreview(preview, result)
	if result.Refusal == "" {
		place := g.now.slotOf(l)
		g.complaints = append(g.complaints, complaint{id, place})
		g.history.recordForeignChange(place)
	}
	g.observeForeignChange()
}

// answerComplaint lets the reporter concede, or confirm its listing. The hub then decides at once.
func (g *game) answerComplaint(s step) {
	c, isFound := latest(g.complaints, s.age)
	if !isFound {
		return
	}
	reporter := g.reporters[c.place.reporter]
	switch s.variant % 4 {
	case 0:
		g.sendAnswer(reporter, c, risk.Concede)
	case 1:
		g.sendAnswer(g.acquirer[0], c, risk.Cancel)
	case 2:
		g.sendAnswer(reporter, c, risk.ConfirmListing)
		g.sendAnswer(g.hub, c, risk.Uphold)
	case 3:
		g.sendAnswer(reporter, c, risk.ConfirmListing)
		g.sendAnswer(g.hub, c, risk.Overturn)
	}
	g.observeForeignChange()
}

func (g *game) sendAnswer(p *party, c complaint, act risk.ComplaintAct) {
	g.tell("%s answers the complaint about %s with %s", p.name, c.place.merchant, act)
	answer := risk.ComplaintAnswer{Complaint: c.id, Act: act}
	if act == risk.ConfirmListing {
		answer.Basis = risk.FactsChecked
	}
	prepared := []complaints.PreparedAct{{ComplaintAnswer: answer, Words: risk.NewBody(nil)}}
	result := must(complaints.AnswerComplaints(g.ctx, p.author, prepared)).Outcomes[0]
	g.tellResult("%s %s", result.Status, result.Refusal)
}

func (g *game) erase(s step) {
	listings := g.now.filter(hasEnded, s.slots()...)
	if len(listings) == 0 {
		return
	}
	g.tell("the hub erases %s", g.now.name(listings...))
	must(g.hub.author.Do(g.ctx, &risk.Erase{Listings: idsOf(listings)}, nil, nil))
	for _, l := range listings {
		g.history.recordForeignChange(g.now.slotOf(l))
	}
	g.observeForeignChange()
}
