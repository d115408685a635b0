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
	for _, c := range []struct {
		name, stage, want string
		row               *apiv1.StatusRow
	}{
		{"no problem", "live", "All nodes answer", healthyNode},
		{"a node that is down", "live", "n2 (acme) does not answer", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "down"}},
		{"a node with old data", "live", "n2 (acme) has lost contact", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", AgeMs: 31_000}},
		{"a node whose data never was complete", "live", "n2 (acme) has lost contact", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", AgeMs: 1<<63 - 1}},
		{"a certificate that ends", "live", "The certificate of n2 (acme) ends at", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", CertificateExpiresAtMs: inThreeDays}},
		{"an alarm", "live", "n2 (acme): the disk hangs", &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", Alarms: []string{"the disk hangs"}}},
		{"an institution that is not live", "shadow", "Your institution is not live (shadow)", healthyNode},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := &fakeNode{fakeAuditData: fakeAuditData{status: &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{healthyNode, c.row}}, institution: &apiv1.Institution{Stage: c.stage}}, profile: client.Profile{Reporter: "1"}}
			page := openConsole(t, n, "network").read(200, "network")
			wantTexts(t, page, c.want, "abcd")
			if c.name != "no problem" && strings.Contains(page, "All nodes answer") {
				t.Error("the page also says that all nodes answer")
			}
		})
	}
}

func TestUnreachableNetworkShowsError(t *testing.T) {
	n := &fakeNode{fakeAuditData: fakeAuditData{statusError: &client.CallError{Address: "127.0.0.1:1", Status: status.New(codes.Unavailable, "going down")}}}
	p := openConsole(t, n, "")
	wantTexts(t, p.read(502, "network?lang=zh-CN"), "节点暂时无法应答", "127.0.0.1:1 cannot answer")
}

func TestSilentNodeKeepsItsLastValues(t *testing.T) {
	row := &apiv1.StatusRow{Name: "n2", Institution: "acme", Role: "voter", Size: 41, Root: []byte{0xab, 0xcd}, CertificateExpiresAtMs: time.Now().AddDate(1, 0, 0).UnixMilli()}
	n := &fakeNode{fakeAuditData: fakeAuditData{status: &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{row}}}}
	p := openConsole(t, n, "network")
	wantInOrder(t, p.read(200, "network"), "All nodes answer", "What ends next", "Certificate of n2 (acme)")
	n.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{{Name: "n2", Institution: "acme", Role: "down"}}}
	wantInOrder(t, p.read(200, "network"), "n2 (acme) does not answer, since ", "values of its last answer", "abcd", "Certificate of n2 (acme)")
	n.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{row}}
	wantInOrder(t, p.read(200, "network"), "All nodes answer", "Nodes that did not answer earlier", "n2 (acme) did not answer from ", " to ")
}

func TestRuleThatIsOffIsNoProblemOfNodes(t *testing.T) {
	until := time.Now().Add(time.Hour)
	alarms := []string{"the hub has turned rule large off until " + apiv1.Moment(until.UnixMilli()) + ": checks ignore it. To turn it on earlier, run `risknet rules off large --end`"}
	n := withRole(t, &fakeNode{}, "hub")
	n.sets, n.institution = &apiv1.RuleSetsResponse{}, &apiv1.Institution{Stage: "live"}
	n.status = &apiv1.StatusResponse{Rows: []*apiv1.StatusRow{{Name: "n1", Role: "leader", Alarms: alarms}, {Name: "n2", Role: "voter", Alarms: alarms}}}
	c := startConsole(t, n)
	c.UseLeaves(encodeLeaf(t, &risk.ActivateRules{Version: 1}, risk.Accepted))
	p := openLink(t, c, "today")
	for _, page := range []string{p.readWhole("today"), p.read(200, "network")} {
		wantTexts(t, page, "All nodes answer", until.Format("15:04")+`. <a href="`)
		if strings.Count(page, "The hub has turned rule large off until") != 1 || strings.Contains(page, "risknet rules off") {
			t.Errorf("the page does not name the rule once, or has a command: %s", page)
		}
	}
}
