package console_test

import (
	"encoding/csv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// hostileText is attacker-controlled text. It contains a spreadsheet formula, a script and control
// characters.
const hostileText = "=cmd()|<script>alert(1)</script>\"'><b>\x1b[2J\r\u202eright\u200f\u2028"

// fillHostile sets every string field of a message to hostileText, and adds one element to each
// list of strings or messages.
func fillHostile[M proto.Message](message M) M {
	fillMessage(message.ProtoReflect(), 4)
	return message
}

func fillMessage(m protoreflect.Message, depth int) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		switch isText := f.Kind() == protoreflect.StringKind; {
		case f.IsMap() && f.MapValue().Kind() == protoreflect.StringKind:
			text := protoreflect.ValueOfString(hostileText)
			m.Mutable(f).Map().Set(text.MapKey(), text)
		case f.IsMap(), f.Message() != nil && depth == 0:
		case f.IsList() && f.Message() != nil:
			element := m.Mutable(f).List().AppendMutable()
			fillMessage(element.Message(), depth-1)
		case f.IsList() && isText:
			m.Mutable(f).List().Append(protoreflect.ValueOfString(hostileText))
		case f.IsList():
		case f.Message() != nil:
			fillMessage(m.Mutable(f).Message(), depth-1)
		case isText:
			m.Set(f, protoreflect.ValueOfString(hostileText))
		case f.Kind() == protoreflect.Int64Kind:
			m.Set(f, protoreflect.ValueOfInt64(1_790_000_000_000))
		}
	}
}

// hostileNode returns a node whose responses have [hostileText] in every field.
func hostileNode() *fakeNode {
	node := &fakeNode{fakeRiskData: fakeRiskData{answer: fillHostile(&apiv1.CheckResponse{}), pastDecisions: fillHostile(&apiv1.ListDecisionsResponse{})}, fakeAuditData: fakeAuditData{status: fillHostile(&apiv1.StatusResponse{}), institution: fillHostile(&apiv1.Institution{})}, fakeHubData: fakeHubData{sets: fillHostile(&apiv1.RuleSetsResponse{})}, profile: client.Profile{Reporter: "1"}}
	node.sets.Active, node.sets.Running = 1, 1
	node.answer.DecisionId, node.pastDecisions.Decisions[0].Id, node.pastDecisions.Unreachable = decisionID, decisionID, nil
	return node
}

func TestHostileTextsAreEscaped(t *testing.T) {
	for _, language := range []string{"en", "zh-CN"} {
		web := openConsole(t, hostileNode(), "")
		web.get(200, "ask?lang="+language)
		web.post(200, "comparison")
		for name, page := range map[string]string{
			"ask":        web.post(200, "ask", "kind", "phone", "value", "13800138000", "transaction_id", hostileText[:40]),
			"decisions":  web.get(200, "decisions"),
			"decision":   web.get(200, "decisions/"+decisionID),
			"comparison": web.waitForPage("comparison/0"),
			"terminate":  web.post(400, "terminate?subject="+strings.Replace(testSubject, "phone", "merchant", 1), "reference", hostileText),
			"network":    web.get(200, "network"),
			"rules":      web.get(200, "rules"),
		} {
			t.Run(language+" "+name, func(t *testing.T) {
				wantTexts(t, page, "=cmd()|&lt;script&gt;alert(1)&lt;/script&gt;", `\u001b[2J`, `\u202eright\u200f\u2028`)
				wantNoControlChars(t, page)
				if strings.Contains(page, "<script>") || strings.Contains(page, "<b>") {
					t.Error("the page has unescaped markup from the data")
				}
			})
		}
	}
}

// wantNoControlChars fails the test if text contains any of the control characters in hostileText.
func wantNoControlChars(t *testing.T, text string) {
	t.Helper()
	if index := strings.IndexAny(text, "\x1b\u202e\u200f\u2028"); index >= 0 {
		t.Errorf("unescaped control character in %q", text[max(0, index-40):index+10])
	}
}

func TestCSVsHaveNoFormulas(t *testing.T) {
	node := hostileNode()
	node.pastDecisions.Decisions[0].Answer.Reasons[0].Advice = "deny" // so its rule is the first row of the comparison
	web := openConsole(t, node, "")
	web.post(200, "comparison")
	web.waitForPage("comparison/0")
	for _, name := range []string{"decisions.csv", "network.csv", "comparison/0/sheet.csv"} {
		text := strings.TrimPrefix(web.get(200, name), "\ufeff")
		wantNoControlChars(t, text)
		rows, err := csv.NewReader(strings.NewReader(text)).ReadAll()
		if err != nil || len(rows) < 2 {
			t.Fatalf("%s: %d rows (%v)", name, len(rows), err)
		}
		escapedCells := 0
		for _, cell := range rows[1] {
			if strings.HasPrefix(cell, "'=cmd()") {
				escapedCells++
			}
			if strings.HasPrefix(cell, "=") {
				t.Errorf("%s: unescaped formula %q", name, cell)
			}
		}
		if escapedCells == 0 {
			t.Errorf("%s: no escaped formula found in %q", name, rows[1])
		}
	}
}
