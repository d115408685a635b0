package console_test

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/risk"
)

// pageAddresses returns a sample URL for each route that needs a parameter, and creates the data
// that those pages show. Routes that serve a download map to "".
func pageAddresses(t *testing.T, c *console.Console, draft *client.CommandDraft) map[string]string {
	t.Helper()
	web := openLink(t, c, "")
	lastPath := ""
	web.client.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		lastPath = strings.TrimPrefix("http://"+r.URL.Host+r.URL.RequestURI(), web.baseURL)
		return nil
	}
	subjectQuery, itoa := "?subject="+testSubject, strconv.Itoa
	pages := map[string]string{
		"ask/{number}": "ask/0", "ask/{number}/appeal": "ask/0/appeal",
		"decisions/{id}": "decisions/" + decisionID, "decisions/{id}/appeal": "decisions/" + decisionID + "/appeal",
		"decisions/{id}/release": "decisions/" + decisionID + "/release",
		"alerts/{listing}":       "alerts/41.7",
		"report/{number}":        "report/0",
		"listings/{id}":          "listings/41.7" + subjectQuery, "listings/{id}/extend": "listings/41.7/extend" + subjectQuery, "listings/{id}/edit": "listings/41.7/edit" + subjectQuery, "listings/{id}/lift": "listings/41.7/lift" + subjectQuery,
		"exceptions/extend": "exceptions/extend" + subjectQuery, "exceptions/end": "exceptions/end" + subjectQuery,

		"complaints/{id}": "complaints/" + complaintID, "complaints/drafts/{id}": "", // a download
		"complaints/new": "complaints/new?listing=41.7",

		"drafts/{id}":   "drafts/" + draft.ID().String(),
		"rules/compare": "rules/compare?from=1&to=2", "rules/change": "rules/change?do=off&rule=large",
		"institutions/{reporter}": "institutions/" + otherReporter, "institutions/{reporter}/move": "institutions/" + otherReporter + "/move?to=suspended",
		"institutions/{reporter}/purposes":   "institutions/" + otherReporter + "/purposes?purposes=aml",
		"institutions/{reporter}/run/{task}": "institutions/" + otherReporter + "/run/" + itoa(c.StartEndedTask(&admin.Conformance{Probes: 9, Failures: []string{hostileText}})),

		"holds/{id}": "holds/" + holdID, "holds/{id}/notice": "holds/" + holdID + "/notice", "warnings/{id}": "warnings/" + warningID,

		"escrows/{id}": "escrows/" + escrowID,

		"permits/change": "permits/change?act=grant&product=app&acquirer=0102",

		"undo": "", "undo/{number}": "", "answers/{number}": "", "inbox/many/{number}": "", // these need real nodes

		"about": "about" + subjectQuery,

		"terminate": "terminate?subject=" + strings.Replace(testSubject, "phone", "merchant", 1), "terminate/{number}": "", // see TestOfficerTerminatesAMerchant

		"ledger/{entry}":         "ledger/0",
		"verify/evidence/{file}": "", // a download
		"a running task":         "rules/hits/" + itoa(c.StartEndlessTask()),
	}
	web.post(200, "ask", "role", "payee", "kind", "phone", "value", "13800138000", "transaction_id", "T-1")
	web.postReport(200, "bad.txt", "13800138001\n"+strings.NewReplacer("\r", "", "\n", "").Replace(hostileText), "kind", "phone")
	for pattern, createData := range map[string]func(){
		"complaints/objected/{number}": func() {
			web.postWithDocument(200, "complaints/papers", "", "", "do", "object", "listing", "41.7", "ground", "not_me")
		},
		"complaints/passed/{number}": func() { web.post(200, "complaints/passed") },
		"complaints/listing/{task}":  func() { web.post(200, "complaints/listing/"+complaintID) },
		"found/{number}":             func() { web.post(200, "found?view=all") },
		"rules/edit/{number}":        func() { web.postFile(200, "rules/edit", "", nil, "do", "check", "source", hostileRules+hostileText) },
		"rules/trials/{number}":      func() { web.post(200, "rules/trials", "version", "1") },
		"rules/hits/{number}":        func() { web.post(200, "rules/hits") },
		"comparison/{number}":        func() { web.post(200, "comparison") },
		"search/{number}":            func() { web.post(200, "search", "q", "13800138000") },
		"then/{number}":              func() { web.post(200, "then", "size", "1", "kind", "phone", "value", "13800138000") },
		"verify":                     func() { web.post(200, "verify") },
	} {
		if !slices.Contains(c.MenuPatterns(), pattern) { // the role does not have this page
			continue
		}
		if pattern == "complaints/objected/{number}" && !slices.Contains(c.MenuPatterns(), "decisions") { // an objection needs the "decisions" page
			pages[pattern], pages["complaints/new"] = "", ""
			continue
		}
		lastPath = ""
		createData()
		web.waitForPage(lastPath)
		pages[pattern] = lastPath
	}
	return pages
}

// startHostileConsole returns a console for the role, and a draft. The fake node has data for every
// page, filled with [hostileText].
func startHostileConsole(t *testing.T, role string, adjust ...func(*fakeNode)) (*console.Console, *client.CommandDraft) {
	t.Helper()
	console.UseAuditLedger(t, hostileLedger())
	node, draft := hostileHubNode(t)
	complaints := hostileComplaintNode(t)
	complaints.complaints[0].Listing = "41.7"
	node.fakeRiskData, node.profile.SealingKeys = complaints.fakeRiskData, complaints.profile.SealingKeys
	node.inbox = []*apiv1.InboxEntry{fillHostile(&apiv1.InboxEntry{})}
	addHostilePartners(node)
	node.days = hostileDays(t, node.sealingKeys["1"])
	// The page that changes purposes needs these.
	node.network.Protocol, node.institution.Purposes = risk.ProtocolVersion, "onboarding"
	node.institution.Role, node.institution.Stage = "member", "live"
	for _, change := range adjust {
		change(node)
	}
	node = withRole(t, node, role)
	c := startConsole(t, node)
	command := &risk.Command{Time: 1, NotAfter: 2, Params: &risk.SwitchRule{Version: 1, Rule: hostileText}, Signers: []risk.Signer{{Algorithm: risk.Ed25519}}}
	header, err := command.Encode()
	if err != nil {
		t.Fatal(err)
	}
	c.UseLeaves((&risk.Leaf{Header: header, Signatures: [][]byte{make([]byte, 64)}, At: time.Now().UnixMilli()}).Encode())
	return c, draft
}
