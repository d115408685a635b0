package checklog

import (
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

func TestRecordKeepsTheMarksOfItsSubjects(t *testing.T) {
	tokens := []risk.TokenLookup{{Kind: risk.KindPerson, Epoch: 1, Token: risk.Token{1}}}
	q := &check.Query{Subjects: []check.Subject{
		{Kind: risk.KindPerson, Role: risk.RolePayer, Asked: tokens, IsName: true},
		{Kind: risk.KindPerson, Role: risk.RolePayer, Asked: tokens, IsPlaceholder: true},
		{Kind: risk.KindPerson, Role: risk.RolePayer, Asked: tokens},
	}}
	record := AppendHead(nil, Decisions, [16]byte{}, q)
	record = appendText(appendText(record, paymentField, ""), answerField, "")
	decoded, err := ReadDecision(record)
	if err != nil {
		t.Fatal(err)
	}
	encoded, _, err := (&Transcoder{}).Transcode(record)
	transcoded := &apiv1.Decision{}
	if err != nil || transcoded.UnmarshalVT(encoded) != nil {
		t.Fatalf("the record cannot be transcoded: %v", err)
	}
	for _, subjects := range [][]*apiv1.Subject{decoded.Subjects, transcoded.Subjects, SubjectsOf(q)} {
		for i, want := range q.Subjects {
			if got := subjects[i]; got.NameOnly != want.IsName || got.Placeholder != want.IsPlaceholder || len(got.Tokens) != 1 {
				t.Errorf("subject %d: got %v, want %+v", i, got, want)
			}
		}
	}
}
