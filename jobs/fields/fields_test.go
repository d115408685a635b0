package fields

import (
	"encoding/json"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
)

// Scripts depend on these names and on the order of the fields.
func TestHoldJSONIsStable(t *testing.T) {
	const millis = 1_767_225_600_000
	for _, c := range []struct {
		hold *apiv1.Hold
		want string
	}{
		{&apiv1.Hold{}, `{"id":"","cursor":0,"partner":"","direction":"sent","state":"","order":"","amount":0,"currency":"","code":0,"asked_at":"","answer_by":"","delivered":false}`},
		// Hold.Waits is the reason why the hold is not delivered yet. Hold.Longer is the state of an
		// extension request. Hold.Said is the number of messages about the hold.
		{&apiv1.Hold{Id: "8c1f", Cursor: 7, Partner: "a<b", Received: true, State: "held", Order: "T-1", Amount: 500, Currency: "CNY", Code: 12, Words: "two\nlines", AskedAtMs: millis, AnswerByMs: millis, Hours: 24, Reference: "No. 7",
			WantedUntilMs: millis, Held: 400, HeldUntilMs: millis, Reason: "court", AnswerWords: "yes", Delivered: true, ToDo: "release", Withdrawn: true, AllowedBy: "li", EndedAtMs: millis, Waits: "n3", Longer: "asked", Said: 3, WaitsInChinese: "n3"},
			`{"id":"8c1f","cursor":7,"partner":"a<b","direction":"received","state":"held","order":"T-1","amount":500,"currency":"CNY","code":12,"words":"two\nlines","asked_at":"2026-01-01T00:00:00Z",` +
				`"answer_by":"2026-01-01T00:00:00Z","hours":24,"reference":"No. 7","wanted_until":"2026-01-01T00:00:00Z","held":400,"held_until":"2026-01-01T00:00:00Z","reason":"court","answer_words":"yes","delivered":true,` +
				`"waits":"n3","to_do":"release","withdrawn":true,"allowed_by":"li","ended_at":"2026-01-01T00:00:00Z","longer":"asked"}`},
	} {
		if got := string(Hold.Object(c.hold).text); !json.Valid([]byte(got)) || got != c.want {
			t.Errorf("got\n%s\nwant\n%s", got, c.want)
		}
	}
}

func TestSheetSelectsColumns(t *testing.T) {
	// The state "from_tomorrow" is made up. It stands for a state that only a later version knows.
	holds := []*apiv1.Hold{{Id: "8c1f", Amount: 125_000, Currency: "CNY", State: "lapsed", Withdrawn: true}, {Id: "9d", Held: 5, Currency: "JPY", State: "from_tomorrow"}}
	sheet := Hold.Sheet(holds, explain.Text.Chinese, "id", "amount", "held", "state")
	for i, want := range [][]string{{"编号", "请求止付金额", "已止付金额", "状态"}, {"8c1f", "1250.00", "", "请求机构已撤回"}, {"9d", "0", "5", "from_tomorrow"}} {
		if got := sheet[i]; len(got) != 4 || got[0] != want[0] || got[1] != want[1] || got[2] != want[2] || got[3] != want[3] {
			t.Errorf("row %d: got %q, want %q", i, got, want)
		}
	}
}
