package checklog

import (
	"encoding/binary"
	"testing"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func FuzzTranscodeAgreesWithDecoding(f *testing.F) {
	f.Add(sampleRecord(f))
	f.Add(appendText(sampleRecord(f), callerField, "acme"))
	f.Fuzz(func(t *testing.T, record []byte) {
		if !IsFor(Decisions, record) || IsFor(LookUps, record) {
			return
		}
		encoded, institution, err := (&Transcoder{Node: "n1"}).Transcode(record)
		want, decodeErr := ReadDecision(record)
		if err != nil || decodeErr != nil || want.Id+want.Node != "" || want.AtMs != 0 {
			RepairTexts(encoded) // no node writes such a record, but it must not panic
			return
		}
		want.Id, want.Node = want.Answer.DecisionId, "n1"
		want.AtMs = int64(binary.BigEndian.Uint64(record[idOffset:]) >> 16)
		got := &apiv1.Decision{}
		if err := got.UnmarshalVT(encoded); err != nil || !proto.Equal(got, want) || string(institution) != want.Institution {
			t.Errorf("got %v of %q (%v), want %v", got, institution, err, want)
		}
	})
}

func TestRepairedDecisionIsValidProtobuf(t *testing.T) {
	const gbk = "\xb6\xa9\xb5\xa5-1"
	encoded, _ := (&apiv1.Decision{
		Payment: &apiv1.Payment{TransactionId: gbk, Channel: "扫码"},
		Answer:  &apiv1.CheckResponse{Root: []byte(gbk), Reasons: []*apiv1.Reason{{Text: gbk, TextZh: gbk}}},
	}).MarshalVT()
	RepairTexts(encoded)
	var d apiv1.Decision
	err := proto.Unmarshal(encoded, &d)
	if err != nil || d.Payment.TransactionId != "????-1" || d.Payment.Channel != "扫码" || string(d.Answer.Root) != gbk {
		t.Errorf("got %v, %v", &d, err)
	}
}
