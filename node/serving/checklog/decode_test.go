package checklog

import (
	"encoding/hex"
	"reflect"
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

var sampleToken = risk.Token{1, 2, 3, 15: 9}

func sampleRecord(t testing.TB) []byte {
	message, err := (&apiv1.Decision{
		Payment: &apiv1.Payment{TransactionId: "T-1", Amount: 500, Currency: "CNY"},
		Answer: &apiv1.CheckResponse{Advice: "deny", Size: 7, Reasons: []*apiv1.Reason{
			{Rule: "large"}, {Listing: "6.1", Advice: "step_up", Level: 2, List: "black", Code: 12, ExpiresAtMs: 99},
		}},
	}).MarshalVT()
	if err != nil {
		t.Fatal(err)
	}
	return append(sampleHead(), message...)
}

func sampleHead() []byte {
	return AppendHead(nil, Decisions|Journal, [16]byte{0xab}, &check.Query{
		Payment: risk.Payment{TransactionID: "T-1", Amount: 500, Phase: risk.PhasePre, Purpose: risk.PurposeScreening},
		Subjects: []check.Subject{{Kind: risk.KindEmail, Role: risk.RolePayee, Asked: []risk.TokenLookup{
			{Kind: risk.KindDomain, Scope: risk.Scope{Length: 2}, Epoch: 3, Token: sampleToken},
		}}},
	})
}

func TestNoteHasTheFieldsOfTheCheck(t *testing.T) {
	want := store.PaymentNote{
		Check: [16]byte{0xab}, At: 5, Transaction: "T-1", Amount: 500, Currency: "CNY",
		Phase: risk.PhasePre, Purpose: risk.PurposeScreening, Advice: risk.Deny, Size: 7,
		Subjects: []store.NoteSubject{{Kind: risk.KindEmail, Role: risk.RolePayee, Asked: 1}},
		Asked:    []risk.TokenLookup{{Kind: risk.KindDomain, Scope: risk.Scope{Length: 2}, Epoch: 3, Token: sampleToken}},
		Told: []store.NotifiedListing{
			{Listing: risk.ListingID{Leaf: 6, Item: 1}, Advice: risk.StepUp, Level: 2, List: risk.ListBlack, Code: 12, Expires: 99},
		},
	}
	var got store.PaymentNote
	if !decodeNote(&got, 5, sampleRecord(t)) || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The keys are in stored indexes.
func TestKeysDoNotChange(t *testing.T) {
	if keys := AppendKeys(nil, sampleRecord(t)); !slices.Equal(keys, []uint64{0xaa47e27dfdb70f9a, 0x030201}) {
		t.Errorf("got the keys %#x", keys)
	}
}

func TestHeadDoesNotChange(t *testing.T) {
	const want = "6303ab000000000000000000000000000000b2e5b6140102010702018b00020301020300000000000000000000000009"
	if got := hex.EncodeToString(sampleHead()); got != want {
		t.Errorf("got the head %s", got)
	}
}

func FuzzRecord(f *testing.F) {
	f.Add(sampleRecord(f))
	f.Fuzz(func(t *testing.T, record []byte) {
		AppendKeys(nil, record)
		if IsFor(Decisions, record) {
			_, _ = ReadDecision(record)
		}
		var note store.PaymentNote
		if !decodeNote(&note, 0, record) {
			return
		}
		note.Identity()
		for _, told := range note.Told {
			if int(told.Subject) >= len(note.Subjects) {
				t.Errorf("a listing is about subject %d of %d", told.Subject, len(note.Subjects))
			}
		}
	})
}
