//go:build examples

package examples

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

const (
	firstPhone, secondPhone = "13906010001", "13906010002"
	unreadableMerchant      = "898440358120123" // it lacks its acquirer
)

// outcomeRow is an outcome for the verbs "checks" and "outcomes", with the result that it must get. An id that
// begins with "refund" is that of a refund. The outcome may end with "@" and its time in milliseconds.
type outcomeRow struct{ id, merchant, phone, outcome, want string }

func outcomeRows(prefix string, count int, outcome, want string) (rows []outcomeRow) {
	for i := range count {
		rows = append(rows, outcomeRow{fmt.Sprintf("%s-%d", prefix, i), goodMerchant, firstPhone, outcome, want})
	}
	return rows
}

func (d *driver) sendRows(t *testing.T, verb string, rows []outcomeRow) (results []string) {
	var texts []string
	for _, row := range rows {
		texts = append(texts, strings.Join([]string{row.id, row.merchant, row.phone, row.outcome}, ":"))
	}
	_, reply := d.call(t, verb, strings.Join(texts, ","))
	return strings.Fields(reply)
}

func (d *driver) wantOutcomes(t *testing.T, rows []outcomeRow) {
	t.Helper()
	results := d.sendRows(t, "outcomes", rows)
	if len(results) != len(rows) {
		t.Fatalf("%d outcomes have the results %q", len(rows), results)
	}
	for i, row := range rows {
		if results[i] != row.want {
			t.Fatalf("outcome %d, %v: got %s", i, row, results[i])
		}
	}
}

func TestLibrariesRecordAListOfOutcomes(t *testing.T) {
	n := startSuite(t, "30s")
	all := n.startDrivers("enforce", n.ownNodes())[:2]
	all.forEach(t, "each has its own result", func(t *testing.T, d *driver) {
		d.settle(t, goodMerchant, allowed)
		order := d.name + "-order"
		checked := append(outcomeRows(d.name, 1_050, "approved", "ok"),
			outcomeRow{order, goodMerchant, firstPhone, "declined", "ok"},
			outcomeRow{order, goodMerchant, secondPhone, "declined", "ok"},
			outcomeRow{d.name + "-payee", unreadableMerchant, firstPhone, "declined", "ok"},
			outcomeRow{d.name + "-empty", goodMerchant, "", "declined", "ok"},
			outcomeRow{d.name + "-payer", goodMerchant, "unreadable", "approved", "ok"})
		d.sendRows(t, "checks", checked)
		d.wantOutcomes(t, slices.Insert(checked, 500,
			outcomeRow{d.name + "-7", goodMerchant, firstPhone, "charged_back", "ok"},
			outcomeRow{"unchecked", goodMerchant, firstPhone, "approved", "not_recorded"},
			outcomeRow{"bad-parties", unreadableMerchant, "unreadable", "approved", "invalid_argument"},
			outcomeRow{"bad-second-try", goodMerchant, "unreadable", "approved", "not_recorded"},
			outcomeRow{d.name + "-8", goodMerchant, secondPhone, "confirmed_fraud", "not_recorded"}, // another payer's order
			outcomeRow{"refund", goodMerchant, firstPhone, "approved", "ok"}))
		for outcome, id := range map[string]string{"approved": d.name + "-1049", "charged_back": d.name + "-7", "declined": order} {
			n.wantOutcomeStored(t, id, outcome)
		}
	})
	n.startDrivers("shadow", n.ownNodes())[:2].forEach(t, "in shadow it follows its check", func(t *testing.T, d *driver) {
		eventually(t, func() (string, bool) { // a JVM's first checks can miss their deadline
			id, _ := d.call(t, "check", goodMerchant)
			told := d.await(t, id+"/told")
			return told, strings.Contains(told, " answered ")
		})
		n.delay(0, deadline/32) // the checks pile up in the queue
		defer n.delay(0, 0)
		rows := outcomeRows(d.name+"-shadow", 200, "approved", "ok")
		d.sendRows(t, "checks", rows)
		d.wantOutcomes(t, append(rows, outcomeRow{"unchecked", goodMerchant, firstPhone, "approved", "not_recorded"}))
		n.wantOutcomeStored(t, rows[199].id, "approved")
	})
	n.testnet("kill", "n2")
	all.forEach(t, "the first node is down", func(t *testing.T, d *driver) {
		rows := outcomeRows(d.name+"-failover", 20, "approved", "ok")
		d.sendRows(t, "checks", rows)
		d.wantOutcomes(t, append(rows,
			outcomeRow{"maybe-at-n2", goodMerchant, firstPhone, "approved", "ok"}, // it waits for n2
			outcomeRow{d.name + "-9", goodMerchant, firstPhone, "charged_back", "ok"}))
		n.wantOutcomeStored(t, rows[19].id, "approved")
		n.wantOutcomeStored(t, d.name+"-9", "charged_back") // n2 has checked it
	})
}

func TestLibrariesSoonTakeADeclinePastAPausedNode(t *testing.T) {
	n := startSuite(t, "30s")
	for _, d := range n.startDrivers("enforce", n.ownNodes())[:2] {
		d.settle(t, goodMerchant, allowed)
		rows := outcomeRows(d.name, 3, "declined", "ok")
		d.sendRows(t, "checks", rows)
		n.runAs("member-1", "--endpoint", n.nodes[2].API, "decision", "list") // makes n3 fetch the checks
		n.testnet("pause", "n2")
		start := time.Now()
		d.wantOutcomes(t, rows)
		if waited := time.Since(start); waited > 4*time.Second {
			t.Errorf("%s: the declines took %s", d.name, waited)
		}
		n.testnet("resume", "n2")
		n.wantOutcomeStored(t, rows[2].id, "declined")
	}
}

func TestLibrariesResendADeclineWithoutUndoingItsRetry(t *testing.T) {
	n := startSuite(t, "30s")
	all := n.startDrivers("enforce", n.ownNodes())[:2]
	for _, verb := range []string{"singly", "outcomes"} {
		all.forEach(t, verb, func(t *testing.T, d *driver) {
			d.settle(t, goodMerchant, allowed)
			id := d.name + "-" + verb
			attempt := func(outcome string) (row string) {
				row = strings.Join([]string{id, goodMerchant, firstPhone, outcome}, ":")
				d.want(t, "checks", row, "answered")
				row += fmt.Sprint("@", time.Now().UnixMilli())
				d.want(t, verb, row, "ok")
				n.wantOutcomeStored(t, id, outcome)
				return row
			}
			decline := attempt("declined")
			attempt("approved")
			d.want(t, verb, decline, "ok")
			n.wantOutcomeStored(t, id, "approved")
		})
	}
}

func (n *network) wantOutcomeStored(t *testing.T, id, outcome string) {
	t.Helper()
	eventually(t, func() (string, bool) {
		stored := n.runAs("member-1", "decision", "list", "--transaction", id, "--outcome", outcome, "-o", "json")
		return stored, strings.Contains(stored, `"`+id+`"`)
	})
}

// outcomeNode answers outcomes as their ids say, and notes what it was sent.
type outcomeNode struct {
	mu       sync.Mutex
	sizes    []int    // of the requests
	recorded []string // the results with their times, in order
}

func (node *outcomeNode) serve(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	var request struct {
		Outcomes []struct {
			TransactionID, Result string
			AtMs                  json.Number
		}
	}
	if json.Unmarshal(body, &request) != nil {
		return // a probe
	}
	node.mu.Lock()
	defer node.mu.Unlock()
	node.sizes = append(node.sizes, len(request.Outcomes))
	for word, code := range map[string]string{unreadableMerchant: "invalid_argument", "unreadable": "invalid_argument", "forbidden": "permission_denied", "outage": "unavailable"} {
		if strings.Contains(string(body), word) {
			http.Error(w, `{"code": "`+code+`", "message": "no"}`, http.StatusBadRequest)
			return
		}
	}
	var results []string
	for i, o := range request.Outcomes {
		switch {
		case strings.HasPrefix(o.TransactionID, "reused") && i >= 4:
			results = append(results, `{"error": "transaction_id: too many decisions match these transaction ids; report fewer outcomes at once"}`)
		case o.TransactionID == "unanswered":
		default:
			results = append(results, `{"decisions": 1}`)
			node.recorded = append(node.recorded, strings.TrimSuffix(o.Result+"@"+o.AtMs.String(), "@"))
		}
	}
	_, _ = fmt.Fprintf(w, `{"results": [%s]}`, strings.Join(results, ","))
}

func (node *outcomeNode) take() (sizes []int, recorded []string) {
	node.mu.Lock()
	defer node.mu.Unlock()
	sizes, recorded, node.sizes, node.recorded = node.sizes, node.recorded, nil, nil
	return sizes, recorded
}

func TestLibrariesSendOutcomesInFewRequestsAndInOrder(t *testing.T) {
	for _, mode := range []string{"enforce", "shadow"} {
		t.Run(mode, func(t *testing.T) { testListsOfOutcomes(t, mode) })
	}
}

func testListsOfOutcomes(t *testing.T, mode string) {
	n := startSuite(t, "30s")
	node := &outcomeNode{}
	all := n.startDrivers(mode, []string{n.startMock("nodes/n2", node.serve), n.startMock("nodes/n3", node.serve)})[:2]
	row := func(id, outcome, want string) outcomeRow {
		return outcomeRow{id, goodMerchant, firstPhone, outcome, want}
	}
	for name, c := range map[string]struct {
		rows     []outcomeRow
		sizes    []int
		recorded []string // compared if it is set
	}{
		"a list that is longer than the queue of shadow": {
			rows:  outcomeRows("T", 11_001, "approved", "ok"),
			sizes: append(slices.Repeat([]int{1000}, 11), 1),
		},
		"only a given time is sent, also in a second try": {
			rows:     []outcomeRow{{"T", goodMerchant, "unreadable", "declined@1700000000123", "ok"}, row("T", "approved", "ok")},
			sizes:    []int{1, 1, 1},
			recorded: []string{"declined@1700000000123", "approved"},
		},
		"slow findings": {rows: outcomeRows("T", 20, "charged_back", "ok"), sizes: []int{16, 4}},
		"reused ids":    {rows: outcomeRows("reused", 10, "approved", "ok"), sizes: []int{10, 3, 3}},
		"a refund":      {rows: outcomeRows("refund", 1, "approved", "ok")},
		"one unreadable identifier": {
			rows:  append(outcomeRows("T", 511, "approved", "ok"), outcomeRow{"bad", unreadableMerchant, firstPhone, "approved", "ok"}),
			sizes: []int{512, 256, 256, 128, 128, 64, 64, 32, 32, 16, 16, 8, 8, 4, 4, 2, 2, 1, 1, 1, 1},
		},
		"a forbidden caller": {rows: outcomeRows("forbidden", 100, "approved", "permission_denied"), sizes: []int{100}},
		"a missing result":   {rows: []outcomeRow{row("unanswered", "approved", "unavailable"), row("T", "approved", "unavailable")}, sizes: []int{2}},
		"each node fails once": {
			rows:  append(outcomeRows("T", 1_000, "approved", "ok"), outcomeRows("outage", 2_500, "approved", "unavailable")...),
			sizes: []int{1000, 1000, 1000},
		},
		"a second try is not overtaken": {
			rows:     []outcomeRow{{"T", goodMerchant, "unreadable", "declined", "ok"}, row("T", "approved", "ok")},
			sizes:    []int{1, 1, 1},
			recorded: []string{"declined", "approved"},
		},
		"a finding is not overtaken": {
			rows:     []outcomeRow{row("T", "confirmed_fraud", "ok"), row("T", "declined", "ok")},
			sizes:    []int{1, 1},
			recorded: []string{"confirmed_fraud", "declined"},
		},
	} {
		all.forEach(t, name, func(t *testing.T, d *driver) {
			node.take()
			d.wantOutcomes(t, c.rows)
			sizes, recorded := node.take()
			if !slices.Equal(sizes, c.sizes) || c.recorded != nil && !slices.Equal(recorded, c.recorded) {
				t.Errorf("got the requests %v, want %v; recorded %q", sizes, c.sizes, recorded[:min(len(recorded), 5)])
			}
		})
	}
}
