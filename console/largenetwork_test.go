package console_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console"
	"github.com/risknet/risknet/risk"
)

// Sizes typical of a national network.
const institutionCount, inboxEntryCount, holdCount = 170, 3000, 10_000

// bankName returns a unique, realistically long name of 20 characters.
func bankName(i int) string {
	first, second := []rune("临青云望西北南东"), []rune("澜屿泽川渚桥汀篱溪原岭浦洲沙泉林湾港山水塘坪")
	return string(first[i%len(first)]) + string(second[i/len(first)]) + "农村商业银行股份有限公司滨江新区分行"
}

func bankReporterID(i int) risk.ID { return risk.ID{0: 0xb4, 15: byte(i + 1)} }

// largeNetworkNode returns the first institution's node in a network of the sizes above.
func largeNetworkNode(t *testing.T) *fakeNode {
	t.Helper()
	now := time.Now()
	node, fromNowMs := busyNode(now), func(d time.Duration) int64 { return now.Add(d).UnixMilli() }
	node.profile.Reporter, node.profile.Institution = bankReporterID(0).String(), bankName(0)
	node.network, node.sets = &apiv1.NetworkResponse{Hub: bankReporterID(0).String()}, &apiv1.RuleSetsResponse{Active: 1, Running: 1, RuleSets: []*apiv1.RuleSet{{Version: 1, State: "active"}}}
	node.permits = &apiv1.ListPermitsResponse{Products: []*apiv1.Product{{Id: "app", Name: "App payment", NameZh: "APP 支付"}}}
	node.status = &apiv1.StatusResponse{}
	var reasons []*apiv1.Reason
	for i := range institutionCount {
		name, reporter := bankName(i), bankReporterID(i)
		commitment := risk.CommitInstitution([16]byte{}, reporter, name)
		node.partners = append(node.partners, &apiv1.Partner{Institution: name, Received: &apiv1.PartnerRecord{Holds: 1234, Right: 1100, Wrong: 12}, Sent: &apiv1.PartnerRecord{}, Acceptances: []*apiv1.Acceptance{{Currency: "CNY", Amount: 1_234_567_89, Hours: 72, By: "Li", AtMs: fromNowMs(-time.Hour)}}})
		node.institutions = append(node.institutions, &apiv1.Institution{Reporter: reporter.String(), Commitment: commitment[:], Role: "member", Stage: []string{"live", "live", "live", "shadow", "sandbox"}[i%5], AdmittedAtMs: fromNowMs(-time.Hour), Reported: 123_456, Errors: 789, Precision: 993})
		node.status.Rows = append(node.status.Rows, &apiv1.StatusRow{Name: fmt.Sprintf("n%d", i+1), Institution: name, Role: []string{"follower", "down"}[i%9/8], Size: 123_456_789, Root: make([]byte, 32), Lag: uint64(i % 80), AgeMs: 40, RulesVersion: 14})
		node.codes.List = append(node.codes.List, risk.InstitutionCodeEntry{Kinds: 1 << risk.KindMerchant, Names: []risk.InstitutionName{{Name: fmt.Sprintf("%04d", 4800+i)}, {Name: fmt.Sprintf("RURAL BANK %d", i)}, {Name: name}}})
		node.permits.Permits = append(node.permits.Permits, &apiv1.Permit{Product: "app", Acquirer: fmt.Sprintf("%04d", 4800+i), Names: []string{name}, State: "granted", UntilMs: time.Date(now.Year()+1, 3, 31, 0, 0, 0, 0, time.Local).UnixMilli()})
		node.warnings = append(node.warnings, &apiv1.OrderWarning{Id: fmt.Sprintf("%032x", i), Cursor: uint64(i), Partner: name, Received: i%2 == 0, State: "delivered", Orders: strings.Fields(strings.Repeat("4200002817202600576 ", 10)), Code: 12, Words: "ten alike", SentAtMs: fromNowMs(-time.Hour)})
		node.complaints = append(node.complaints, &apiv1.Complaint{Id: fmt.Sprintf("%032x", i), Listing: "41.7", Reporter: reporter.String(), Ground: "wrong_facts", State: "open", DueMs: fromNowMs(50 * time.Hour), WaitsFor: "reporter"})
		if i < 9 {
			node.listings = append(node.listings, &apiv1.Listing{Id: fmt.Sprintf("41.%d", i), Reporter: reporter.String(), Epoch: 3, Token: testToken.Token, Kind: "phone", State: "active", Code: 12, Level: 1, ReportedAtMs: fromNowMs(-time.Hour), ExpiresAtMs: fromNowMs(1000 * time.Hour)})
			reasons = append(reasons, &apiv1.Reason{Advice: "deny", Listing: fmt.Sprintf("41.%d", i), Reporter: reporter.String(), Code: 12, Role: "payee", Text: "the payee is on the black list", TextZh: "收款方在黑名单中"})
		}
	}
	node.institution = node.institutions[0]
	node.findResponse = &apiv1.FindListingsResponse{Listings: node.listings}
	node.inbox = nil
	node.pastDecisions.Decisions[0].Id, node.pastDecisions.Decisions[0].Answer.Reasons = decisionID, reasons
	for i := range inboxEntryCount {
		node.inbox = append(node.inbox, &apiv1.InboxEntry{Id: fmt.Sprint(i), What: []string{"hold_asked", "payments_passed", "warning_received"}[i%3], State: "new", Partner: []string{bankName(i % institutionCount), "", bankName(i % institutionCount)}[i%3], Payments: 12,
			Hold: []string{holdID, "", ""}[i%3], Warning: []string{"", "", warningID}[i%3], Listing: []string{"", fmt.Sprintf("%d.0", i), ""}[i%3], Order: fmt.Sprint(4200002817202600576 + i), Amount: 1_234_567_89, Currency: "CNY", DueMs: []int64{fromNowMs(110 * time.Minute), 0, 0}[i%3], AtMs: now.UnixMilli()})
	}
	for i := range holdCount {
		node.holds = append(node.holds, &apiv1.Hold{Id: fmt.Sprintf("%032x", i), Cursor: uint64(i), Partner: bankName(i % institutionCount), Received: i%2 == 0, State: "asked", Order: fmt.Sprint(4200002817202600576 + i), Amount: 1_234_567_89, Currency: "CNY",
			Code: 12, Words: "the payer was deceived", Hours: 24, AskedAtMs: fromNowMs(-time.Minute), AnswerByMs: fromNowMs(time.Hour), ToDo: []string{"look_up", ""}[i%2]})
	}
	node.holds[0].Id, node.warnings[0].Id, node.statusRows = holdID, warningID, node.status.Rows
	return node
}

// startLargeNetworkConsole returns a console for the role in a large network. The hub and the
// auditor know all institutions' names, which they read from openings.txt.
func startLargeNetworkConsole(t *testing.T, role string, modifiers ...func(*fakeNode)) *console.Console {
	t.Helper()
	node, dir := withRole(t, largeNetworkNode(t), role), t.TempDir()
	for _, modify := range modifiers {
		modify(node)
	}
	if role != "member" {
		var namesFile strings.Builder
		for i := range institutionCount {
			fmt.Fprintln(&namesFile, &client.NamedCommitmentOpening{CommitmentOpening: client.CommitmentOpening{Reporter: bankReporterID(i)}, Name: bankName(i)})
		}
		if err := os.WriteFile(filepath.Join(dir, "openings.txt"), []byte(namesFile.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return startConsoleInDirectory(t, node, dir)
}
