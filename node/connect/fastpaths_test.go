package connect

import (
	"bytes"
	"encoding/json"
	"math"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func FuzzPlainAnswer(f *testing.F) {
	usual := &apiv1.CheckResponse{
		Advice: "allow", RulesVersion: 3, RulesHash: []byte{0xff, 0xfe}, Size: math.MaxUint64, Root: []byte{1}, AgeMs: -1,
		Unenforced: true, DecisionId: "01ab", ResponseCode: "00", Settlement: "<&>",
	}
	if encodePlainAnswer(usual) == nil {
		f.Error("a usual answer does not take the fast path")
	}
	for _, answer := range []*apiv1.CheckResponse{
		usual, {}, {Error: `a "b"`}, {PayerWarningZh: "注意"}, {Shadow: []string{"a"}}, {OtherInstitution: &apiv1.OtherInstitution{}},
	} {
		wire, _ := answer.MarshalVT()
		f.Add(wire)
	}
	f.Fuzz(func(t *testing.T, wire []byte) {
		answer := &apiv1.CheckResponse{}
		if answer.UnmarshalVT(wire) != nil || len(answer.ProtoReflect().GetUnknown()) > 0 {
			return
		}
		var want bytes.Buffer
		encoded, _ := protojson.Marshal(answer)
		_ = json.Compact(&want, encoded)
		if got := encodePlainAnswer(answer); got != nil && string(got) != want.String()+"\n" {
			t.Errorf("got %s, want %s", got, &want)
		}
	})
}

func FuzzDecimalAmount(f *testing.F) {
	for _, body := range []string{`{"amount": 50.00}`, `{"amount":5,"orderAmount"` + "\n" + `:"-0.55"}`, `{"amount":"1.5"}`} {
		f.Add([]byte(body))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		if !mayHaveDecimalAmount(body) && (decimalPointPattern.Match(body) || twoDecimalsPattern.Match(body)) {
			t.Errorf("the amount in %s is not looked at", body)
		}
	})
}
