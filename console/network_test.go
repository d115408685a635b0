package console_test

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func TestNetworkPageShowsProblemsOfNodes(t *testing.T) {
	inAYear, inThreeDays := time.Now().AddDate(1, 0, 0).UnixMilli(), time.Now().AddDate(0, 0, 3).UnixMilli()
	healthyNode := &apiv1.StatusRow{Name: "n1", Institution: "hub", Role: "leader", Size: 41, Root: []byte{0xab, 0xcd}, AgeMs: 12, CertificateExpiresAtMs: inAYear}
	for _, tc := range []struct {
		name, stage, want string
		row               *apiv1.StatusRow
	}{
		{"no problem", "live", "All nodes are responding", healthyNode},
		{"a node that is down", "live", "n2 (acme) has not responded since ", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "down"}},
		{"a node with old data", "live", "n2 (acme) has lost contact", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", AgeMs: 31_000}},
		{"a node that was never up to date", "live", "n2 (acme) has lost contact", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", AgeMs: 1<<63 - 1}},
		{"an expiring certificate", "live", "The certificate of n2 (acme) expires at", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", CertificateExpiresAtMs: inThreeDays}},
		{"an alarm", "live", "n2 (acme): the disk hangs", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", Alarms: []string{"the disk hangs"}}},
		{"an institution that is not live", "shadow", "Your institution is not live (shadow)", healthyNode},
	} {
		t.Run(tc.name, func(t *testing.T) {
			node := &fakeNode{fakeAuditData: fakeAuditData{status: &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{healthyNode, tc.row}}, institution: &apiv1.Institution{Stage: tc.stage}}, profile: client.Profile{Reporter: "1"}}
			page := openConsole(t, node, "network").get(200, "network")
			wantTexts(t, page, tc.want, "abcd")
			if tc.name != "no problem" && strings.Contains(page, "All nodes are responding") {
				t.Error("page reports a problem but also that all nodes answer")
			}
		})
	}
}

func TestUnreachableNetworkShowsError(t *testing.T) {
	node := &fakeNode{fakeAuditData: fakeAuditData{statusError: &client.CallError{Address: "127.0.0.1:1", Status: status.New(codes.Unavailable, "going down")}}}
	web := openConsole(t, node, "")
	wantTexts(t, web.get(502, "network?lang=zh-CN"), `role="alert"><p>节点暂时无法应答（127.0.0.1:1）：going down</p></div>`)
}

func TestDownNodeShowsItsLastStatus(t *testing.T) {
	row := &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", Size: 41, Root: []byte{0xab, 0xcd}, CertificateExpiresAtMs: time.Now().AddDate(1, 0, 0).UnixMilli()}
	node := &fakeNode{fakeAuditData: fakeAuditData{status: &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{row}}}}
	web := openConsole(t, node, "network")
	wantInOrder(t, web.get(200, "network"), "All nodes are responding", "Upcoming expirations", "Certificate of n2 (acme)") // the heading of the upcoming expiries
	node.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{{Name: "n2", Institution: "acme", Role: "down"}}}
	wantInOrder(t, web.get(200, "network"), "n2 (acme) has not responded since ", "values from its last response", "abcd", "Certificate of n2 (acme)")
	node.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{row}}
	wantInOrder(t, web.get(200, "network"), "All nodes are responding", "Recent outages", "n2 (acme) did not respond from ", " to ")
}

func TestDisabledRuleIsNotANodeProblem(t *testing.T) {
	until := time.Now().Add(time.Hour)
	alarms := []string{"the hub has turned rule large off until " + apiv1.FormatMillis(until.UnixMilli()) + ": checks ignore it. To turn it on earlier, run `risknet rules off large --end`"}
	node := withRole(t, &fakeNode{}, "hub")
	node.sets, node.institution = &apiv1.RuleSetsResponse{}, &apiv1.Institution{Stage: "live"}
	node.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{{Name: "n1", Role: "leader", Alarms: alarms}, {Name: "n2", Role: "voter", Alarms: alarms}}}
	c := startConsole(t, node)
	c.UseLeaves(encodeLeaf(t, &risk.ActivateRules{Version: 1}, risk.Accepted))
	web := openLink(t, c, "today")
	for _, page := range []string{web.getWhenLoaded("today"), web.get(200, "network")} {
		wantTexts(t, page, "All nodes are responding", until.Format("15:04")+`. <a href="`)
		if strings.Count(page, "The hub has turned off rule large until") != 1 || strings.Contains(page, "risknet rules off") {
			t.Errorf("want the rule mentioned once and no shell command, got: %s", page)
		}
	}
}
