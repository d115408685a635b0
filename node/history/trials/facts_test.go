package trials

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/serving/decisions"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// emptySource is an empty blacklist.
type emptySource struct{}

// Standing returns a token's listings.
func (emptySource) Standing(uint64, risk.Kind, risk.Token) ([]risk.ListingDetail, check.ListingChecksum, error) {
	return nil, 0, nil
}
func (emptySource) Tokens(uint64, func(risk.Kind, risk.Token, check.ListingChecksum) error) error {
	return nil
}

// Every input that rules saw during a check must be restored exactly from the recorded decision.
func TestRuleInputsSurviveRecording(t *testing.T) {
	checker, err := check.New(check.Config{})
	if err != nil {
		t.Fatal(err)
	}
	if err := checker.Reset(t.Context(), emptySource{}, check.Batch{Version: 1, Head: risk.Head{Size: 7}}); err != nil {
		t.Fatal(err)
	}
	logs, err := decisions.Open(t.TempDir(), decisions.Options{Keep: time.Hour, Bytes: 1 << 30, Now: time.Now})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { err = errors.Join(err, logs.Close()) }()
	archive := decisions.NewArchive(logs, "n1", func() int64 { return time.Now().UnixMilli() }, nil)
	recorder := decisions.NewRecorder(decisions.NodeIDPrefix{1}, logs, 1_000_000)
	var restored rules.Facts
	rapid.Check(t, func(t *rapid.T) {
		q := &check.Query{Payment: risk.Payment{TransactionID: "T", Amount: rapid.Int64Range(0, 1<<50).Draw(t, "amount"), Currency: "CNY", MCC: "5411", Channel: "app",
			Scene: "domestic", Country: "CN", PayerCountry: "HK", Phase: risk.Phase(rapid.IntRange(0, 3).Draw(t, "phase")), Purpose: risk.PurposeAML}}
		q.Payment.IsRefund = q.Payment.Phase == risk.PhasePost && rapid.Bool().Draw(t, "refund")
		for kind := risk.Kind(1); kind < risk.Kinds; kind++ {
			if role := risk.Role(rapid.IntRange(0, 3).Draw(t, "role")); role != 0 {
				q.Subjects = append(q.Subjects, check.Subject{Kind: kind, Role: role, Asked: []risk.TokenLookup{{Kind: kind, Epoch: 1, Token: risk.Token{byte(kind)}}}})
			}
		}
		if len(q.Subjects) == 0 {
			return
		}
		if err := checker.Check(q, &risk.Verdict{}); err != nil {
			t.Fatal(err)
		}
		original := q.Facts()
		drawSubjectFacts(t, &original.Any)
		for _, s := range q.Subjects {
			drawSubjectFacts(t, &original.ByRole[s.Role])
			drawSubjectFacts(t, &original.ByKind[s.Kind])
		}
		answer, buffer, requestState := &apiv1.CheckResponse{Advice: "deny"}, decisions.IDText{}, decisions.RequestState{}
		requestState.Begin(time.Now())
		recorder.AssignID(&requestState, answer, &buffer)
		recorder.Record(&requestState, &identity.Identity{Institution: "acme"}, q, answer, false)
		id, _ := decisions.ParseID(answer.DecisionId)
		d, err := archive.Get(context.Background(), id, "acme")
		if err != nil {
			t.Fatal(err)
		}
		readFacts(d, &restored)
		requireSameFacts(t, "payment", original.Payment, restored.Payment)
		requireSameFacts(t, "any", original.Any, restored.Any)
		requireSameFacts(t, "roles", original.ByRole, restored.ByRole)
		requireSameFacts(t, "kinds", original.ByKind, restored.ByKind)
	})
}

func drawSubjectFacts(t *rapid.T, facts *rules.SubjectFacts) {
	facts.Moves = rules.Velocity{} // the subject's payment counters and usual amounts
	if rapid.Bool().Draw(t, "seen") {
		for i := range facts.Moves.Count {
			facts.Moves.Count[i], facts.Moves.Amount[i], facts.Moves.Parties[i] = rapid.Int64Range(0, 9).Draw(t, "count"), rapid.Int64Range(0, 1<<40).Draw(t, "amount"), int64(i)
		}
		facts.Moves.Payments, facts.Moves.Mean, facts.Moves.Spread, facts.Moves.Excess = 12, 400, 3, rapid.Int64Range(-5, 5).Draw(t, "excess")
	}
	if !rapid.Bool().Draw(t, "listed") {
		return
	}
	flag := func(name string) bool { return rapid.Bool().Draw(t, name) }
	*facts = rules.SubjectFacts{Present: facts.Present, Moves: facts.Moves, Listed: true, Suspect: flag("suspect"), Victim: flag("victim"), Black: flag("black"), Hint: flag("hint"), Watch: flag("watch"),
		Level: uint8(rapid.IntRange(0, 3).Draw(t, "level")), Advice: risk.Advice(rapid.IntRange(0, int(risk.Deny)).Draw(t, "advice")),
		Codes: rapid.SliceOfN(rapid.Uint16Min(1), 0, rules.MaxCodes).Draw(t, "codes"), Reporters: 3, Own: flag("own"), Confidence: 700, Origins: 2, Authority: flag("authority"),
		AtMost: risk.Advice(rapid.IntRange(0, int(risk.Deny)).Draw(t, "at most"))}
}

// requireSameFacts fails unless the facts are equal. It treats empty and nil code lists as equal.
func requireSameFacts[T any](t *rapid.T, name string, original, restored T) {
	for _, facts := range []any{&original, &restored} {
		value := reflect.ValueOf(facts).Elem()
		if value.Kind() != reflect.Array {
			clearEmptyCodes(value)
			continue
		}
		for i := range value.Len() {
			clearEmptyCodes(value.Index(i))
		}
	}
	if !reflect.DeepEqual(original, restored) {
		t.Fatalf("%s: original facts\n%+v\nrestored facts\n%+v", name, original, restored)
	}
}

func clearEmptyCodes(v reflect.Value) {
	if codes := v.FieldByName("Codes"); codes.IsValid() && codes.Len() == 0 {
		codes.SetZero()
	}
}
