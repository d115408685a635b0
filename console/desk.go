package console

import (
	"context"
	"maps"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/team"
)

// NewAtDesk returns the pages of one session at `risknet desk`, which has checked who the person is. Only
// this module can call it. Tasks such as imports run until ctx is done.
func NewAtDesk(ctx context.Context, node *client.Client, seat *team.Seat) *Console {
	return assemble(web.NewDeskSession(ctx, &web.Desk{Seat: seat, Client: node, Access: deskAccess}))
}

// deskAccess says for each route who may use it at the desk. A route that is missing is closed.
var deskAccess = func() map[string]web.Access {
	table := maps.Clone(deskChanges)
	for access, patterns := range deskPages {
		for _, pattern := range patterns {
			table[pattern] = access
		}
	}
	return table
}()

// deskPages has the routes that change nothing at a node.
var deskPages = map[web.Access][]string{
	{Role: team.Viewer, Act: web.ActRead}: {
		"/", "GET /{$}", "GET /inbox", "GET /inbox/{id}", "GET /network", "GET /month", "GET /permits",
		"GET /search", "GET /search/{number}", "GET /about",
		"GET /ask", "GET /ask/{number}", "GET /ask/{number}/appeal",
		"GET /decisions/{id}", "GET /decisions/{id}/appeal", "GET /decisions/{id}/release", "GET /alerts", "GET /alerts/{listing}",
		"GET /comparison", "GET /comparison/{number}", "GET /merchants",
		"GET /listings/{id}", "GET /found/{number}", "GET /exceptions", "GET /private-lists",
		"GET /holds/{id}", "GET /holds/{id}/notice", "GET /holds/partners", "GET /warnings/{id}", "GET /escrows", "GET /escrows/{id}",
		"GET /complaints/{id}", "GET /complaints/listing/{task}",
		"GET /rules", "GET /rules/compare", "GET /rules/hits/{number}", "GET /own-rules",
		"GET /proposals", "GET /proposals/{id}",
	},
	{Role: team.Viewer, Act: web.ActSearch}: {
		"POST /search", "POST /ask", "GET /decisions", "POST /decisions", "GET /listings", "POST /listings", "POST /found",
		"GET /holds", "GET /warnings", "GET /complaints", "POST /complaints", "POST /complaints/listing/{id}", "POST /rules/hits",
		"POST /comparison",
	},
	{Role: team.Officer, Act: web.ActExport}: {
		"GET /inbox.csv", "GET /decisions.csv", "GET /alerts.csv", "GET /listings.csv", "GET /found/{number}/listings.csv",
		"GET /report/{number}/rejects.csv", "GET /exceptions.csv", "GET /holds.csv", "GET /holds/partners.csv",
		"GET /warnings.csv", "GET /complaints.csv", "GET /network.csv", "GET /permits.csv", "GET /merchants.csv",
		"GET /month.csv", "GET /month.xlsx", "GET /month/print", "GET /comparison/{number}/sheet.csv",
		"GET /rules.csv", "GET /rules/compare.csv", "GET /rules/trials/{number}/sheet.csv", "GET /rules/hits/{number}/sheet.csv",
		"GET /terminate/{number}/row.csv", "GET /proposals/{id}/row.csv", "GET /proposals.csv", "GET /own-rules.csv",
		"GET /escrows.csv", "GET /escrows/{id}/orders.csv", "GET /private-lists.csv", "GET /uploads.csv", "GET /alerts/{listing}/payments.csv",
	},
	{Role: team.Officer, Act: web.ActRead}: { // forms
		"GET /report", "GET /inspections", "GET /undo", "GET /listings/{id}/extend", "GET /listings/{id}/edit", "GET /listings/{id}/lift",
		"GET /exceptions/extend", "GET /exceptions/end", "GET /holds/ask", "GET /warnings/send",
		"GET /complaints/new", "GET /complaints/objected/{number}", "GET /report/{number}",
		"GET /rules/edit", "GET /rules/edit/{number}", "GET /rules/trials/{number}", "GET /rules/new",
		"GET /undo/{number}", "GET /inbox/many/{number}", "GET /names", "GET /month/close", "GET /terminate", "GET /terminate/{number}",
	},
	{Role: team.Officer, Act: "try"}:         {"POST /report", "POST /terminate", "POST /" + web.PapersPath, "POST /rules/edit", "POST /rules/trials", "POST /rules/new"},
	{Role: team.Officer, Act: web.ActSearch}: {"POST /names"},

	{Role: team.Officer, Act: "decide"}:       {"POST /proposals/{id}/withdraw"},
	{Role: team.Approver, Act: "decide"}:      {"POST /proposals/{id}/release", "POST /proposals/{id}/reject"},
	{Role: team.Approver, Act: web.ActSearch}: {"POST /proposals/{id}/identifier", "GET /trail", "POST /trail"},
	{Role: team.Approver, Act: web.ActExport}: {"GET /proposals/{id}/file", "GET /trail.csv"},

	// Closed: the pages of the hub and the auditor, a name that is typed, and what writes the profile.
	{}: {
		"GET /today", "GET /today.csv", "GET /rules/change", "POST /rules/change", "GET /permits/change", "POST /permits/change",
		"GET /drafts", "GET /drafts.csv", "GET /drafts/{id}", "POST /drafts", "POST /drafts/{id}",
		"GET /institutions", "GET /institutions.csv", "GET /institutions/new", "POST /institutions/new",
		"GET /institutions/{reporter}", "GET /institutions/{reporter}/run/{task}", "POST /institutions/{reporter}/report",
		"GET /institutions/{reporter}/move", "POST /institutions/{reporter}/move",
		"GET /institutions/{reporter}/purposes", "POST /institutions/{reporter}/purposes",
		"GET /institutions/request", "POST /institutions/request", "GET /answers/{number}",
		"GET /complaints/passed/{number}", "POST /complaints/passed", "GET /complaints/sign", "POST /complaints/sign",
		"GET /complaints/drafts/{id}", "POST /complaints/share/{id}",
		"GET /verify", "POST /verify", "GET /verify.csv", "GET /verify/evidence/{file}",
		"GET /ledger", "GET /ledger.csv", "GET /ledger/{entry}", "GET /then", "POST /then", "GET /then/{number}",
		"POST /inbox-name", "POST /complaints/key",
	},
}

// deskChanges has the changes, which are all for officers.
var deskChanges = map[string]web.Access{
	"POST /decisions/{id}":               alone("outcome", web.Phrase("Record an outcome"), "result"),
	"POST /alerts/{listing}":             alone("outcome", web.Phrase("Record an outcome"), "result"),
	"POST /decisions/{id}/identified":    alone("identity_check", web.Phrase("Record an identity check"), ""),
	"POST /inbox/{id}":                   alone("task", web.Phrase("Update a task"), ""),
	"POST /inbox/{id}/note":              alone("task", web.Phrase("Update a task"), ""),
	"POST /inbox-many":                   alone("task", web.Phrase("Update a task"), ""),
	"POST /warnings/send":                alone("warning.send", web.Phrase("Send a warning"), ""),
	"POST /warnings/{id}":                alone("warning.answer", web.Phrase("Respond to a warning"), ""),
	"POST /holds/ask":                    alone("hold.ask", web.Phrase("Request a hold"), ""),
	"POST /holds/group":                  alone("hold.answer", web.Phrase("Act on a hold"), "act"),
	"POST /complaints/objected/{number}": alone("complaint.file", web.Phrase("File a complaint"), ""),

	// Their plans let one person allow or refuse a hold, contest a complaint, and report one new subject.
	"POST /holds/{id}":      proposed("hold.answer", web.Phrase("Act on a hold"), "act"),
	"POST /complaints/{id}": proposed("complaint.answer", web.Phrase("Respond to a complaint"), "act"),
	"POST /report/{number}": proposed("report", web.Phrase("Report to the network"), ""),

	"POST /decisions/{id}/release": proposed("false_positive", web.Phrase("Release a false positive"), ""),
	"POST /terminate/{number}":     proposed("merchant.terminate", web.Phrase("Terminate a merchant"), ""),

	"POST /exceptions":           proposed("exception.add", web.Phrase("Add an exception"), ""),
	"POST /exceptions/extend":    proposed("exception.extend", web.Phrase("Extend an exception"), ""),
	"POST /exceptions/end":       proposed("exception.end", web.Phrase("Remove an exception"), ""),
	"POST /listings/{id}/extend": proposed("listing.extend", web.Phrase("Extend a listing"), ""),
	"POST /listings/{id}/edit":   proposed("listing.edit", web.Phrase("Edit a listing"), ""),
	"POST /listings/{id}/lift":   proposed("listing.lift", web.Phrase("Lift a listing"), ""),
	"POST /undo":                 proposed("undo", web.Phrase("Undo an upload"), ""),
	"POST /inspections":          proposed("inspections", web.Phrase("Merchant inspections"), ""),
	"POST /escrows":              proposed("escrow.start", web.Phrase("Start an escrow"), ""),
	"POST /escrows/{id}/orders":  proposed("escrow.add", web.Phrase("Add orders to an escrow"), ""),
	"POST /escrows/{id}":         proposed("escrow.decide", web.Phrase("Decide on escrowed funds"), ""),
	"POST /month/close":          proposed("day.close", web.Phrase("Close a day"), ""),
	"POST /holds/partners":       proposed("automatic_approval", web.Phrase("Change an automatic approval"), ""),
	"POST /own-rules":            proposed("own_rules", web.Phrase("Change own rules"), ""),
	"POST /inbox-watch":          proposed("watch", web.Phrase("Replace watched customers"), ""),
	"POST /inbox-link/{id}":      proposed("link.answer", web.Phrase("Confirm a merchant's link to a case"), ""),
	"POST /permits/ask":          proposed("permit.ask", web.Phrase("Request a product"), ""),
}

func alone(act string, title web.Phrase, choice string) web.Access {
	return web.Access{Role: team.Officer, Act: act, Title: string(title), Choice: choice}
}

func proposed(act string, title web.Phrase, choice string) web.Access {
	return web.Access{Role: team.Officer, Act: act, Title: string(title), Choice: choice, NeedsSecond: true}
}
