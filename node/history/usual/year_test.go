package usual

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/risk"
)

// saveDayRecords copies the hourly counts into the long-term day records.
func (node *testNode) saveDayRecords() {
	node.network.Helper()
	if err := node.updateYear(node.network.At.Unix()); err != nil {
		node.network.Fatal(err)
	}
}

// wantHours calls CountPayments as the given institution and checks the result.
func (node *testNode) wantHours(institution string, from time.Time, want ...string) {
	node.network.Helper()
	resp, err := node.CountPayments(context.WithValue(node.network.Context(), callerKey{}, identity.Identity{Institution: institution, Role: identity.RoleMember}), &apiv1.CountPaymentsRequest{FromMs: from.UnixMilli()})
	if err != nil {
		node.network.Fatal(err)
	}
	var got []string
	for _, h := range resp.Hours {
		got = append(got, fmt.Sprintf("%s allow %d deny %d", time.UnixMilli(h.AtMs).UTC().Format("01-02 15"), h.Allow, h.Deny))
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		node.network.Errorf("%s: got\n\t%s\nwant\n\t%s", institution, strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

// Hourly counts are kept for a year, survive restarts, and are visible only to their institution.
func TestPaymentsAreCountedForAYear(t *testing.T) {
	network, _, wallet, _ := newTestNetwork(t)
	formatHour := func(allow, deny int) string {
		return fmt.Sprintf("%s allow %d deny %d", network.At.UTC().Format("01-02 15"), allow, deny)
	}
	start := network.At
	first := formatHour(9, 1)
	wallet.answerPayments(9, 1)
	wallet.saveDayRecords()
	wallet.answerPayments(8, 2) // not yet in the day record
	first = strings.ReplaceAll(first, "allow 9 deny 1", "allow 17 deny 3")
	wallet.wantHours("wallet", start.Add(-time.Hour), first)
	wallet.wantHours("acquirer", start.Add(-time.Hour))
	// Count takes the numbers of answers by advice: first the normal answers, then the answers that
	// were caused by stale or unreadable data.
	wallet.Count("wallet", &[risk.Deny + 1]uint32{risk.Allow: 3}, &[risk.Deny + 1]uint32{}) // not saved yet
	first = strings.ReplaceAll(first, "allow 17", "allow 20")
	wallet.wantHours("wallet", start.Add(-time.Hour), first)
	wallet.answerPayments(0, 0)

	network.At = network.At.Add(30 * time.Hour)
	second := formatHour(5, 0)
	wallet.answerPayments(5, 0)
	wallet.saveDayRecords()
	network.At = network.At.Add(20 * 24 * time.Hour) // the hour records have expired
	wallet.stop()
	wallet.start()
	third := formatHour(7, 0)
	wallet.answerPayments(7, 0)
	wallet.saveDayRecords()
	wallet.wantHours("wallet", start.Add(-time.Hour), first, second, third)
	wallet.wantHours("wallet", start.Add(2*time.Hour), second, third)

	network.At = start.Add(368 * 24 * time.Hour)
	wallet.wantHours("wallet", start.Add(-time.Hour), third)
}

// An answer is uncertain if, for example, the node advised against a payment only because it could
// not read a field. CountPayments includes these answers, since they reveal integration bugs. But
// they must not raise the share of stopped payments.
func TestUncertainAnswersAreCounted(t *testing.T) {
	network, _, wallet, _ := newTestNetwork(t)
	wallet.answerHours(24, 1_000, 1)
	hour := network.At.Truncate(time.Hour)
	wallet.Count("wallet", &[risk.Deny + 1]uint32{risk.Allow: 100}, &[risk.Deny + 1]uint32{risk.Deny: 900})
	wallet.answerPayments(0, 0)
	wallet.stop()
	wallet.start()
	wallet.wantHours("wallet", hour, hour.UTC().Format("01-02 15")+" allow 100 deny 900")
	histories, err := wallet.readHistory()
	if err != nil {
		t.Fatal(err)
	}
	if last := histories["wallet"].hours[len(histories["wallet"].hours)-1]; last.counts != (counts{Payments: 100}) {
		t.Errorf("got history counts %+v, want 100 payments and no stops", last.counts)
	}
}

func TestFlushSavesCounts(t *testing.T) {
	network, _, wallet, _ := newTestNetwork(t)
	wallet.Count("wallet", &[risk.Deny + 1]uint32{risk.Allow: 7}, &[risk.Deny + 1]uint32{})
	if err := wallet.Flush(); err != nil {
		t.Fatal(err)
	}
	wallet.stop()
	wallet.start()
	wallet.wantHours("wallet", network.At.Add(-time.Hour), network.At.UTC().Format("01-02 15")+" allow 7 deny 0")
}

func TestCountsOfAllNodesAreAdded(t *testing.T) {
	network, _, wallet, _ := newTestNetwork(t)
	wallet.answerPayments(9, 1)
	wallet.saveDayRecords()
	now := network.At.Unix()
	otherNodeID := risk.ID{7}.String()
	hour, day := answerCounts{risk.Allow: 100, risk.Deny: 5}, dayHours{}
	day[now%daySeconds/hourSeconds] = answerCounts{risk.Allow: 90, risk.Deny: 5} // stale compared with the hour record
	if err := wallet.records.Put(encodeRecord(hourPrefix+"wallet/"+otherNodeID+"/"+strconv.FormatInt(now-now%hourSeconds, 10), hour, now, weekSeconds)); err != nil {
		t.Fatal(err)
	}
	if err := wallet.dayRecords.Put(encodeRecord("wallet/"+otherNodeID+"/"+strconv.FormatInt(now-now%daySeconds, 10), day, now, yearSeconds)); err != nil {
		t.Fatal(err)
	}
	wallet.wantHours("wallet", network.At.Add(-time.Hour), network.At.UTC().Format("01-02 15")+" allow 109 deny 6")
}

func TestInvalidCountRequestIsRefused(t *testing.T) {
	_, _, wallet, _ := newTestNetwork(t)
	unknownFieldReq := &apiv1.CountPaymentsRequest{}
	unknownFieldReq.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 99, protowire.VarintType), 1))
	for want, req := range map[string]*apiv1.CountPaymentsRequest{
		"to_ms: 1000 is not after from_ms (2000)": {FromMs: 2000, ToMs: 1000},
		"fields that this node does not know":     unknownFieldReq,
	} {
		if _, err := wallet.CountPayments(t.Context(), req); status.Code(err) != codes.InvalidArgument || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	wallet.answerPayments(9, 1)
	wallet.wantHours("wallet", time.UnixMilli(-1), wallet.network.At.UTC().Format("01-02 15")+" allow 9 deny 1")
}
