package jsonwire

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

var checkSchema = NewSchema((&apiv1.CheckRequest{}).ProtoReflect().Descriptor())

// usualRequests are written as the libraries and common JSON encoders write them.
var usualRequests = []string{
	`{}`,
	`{"payment":{"transactionId":"T1","amount":"1250","currency":"CNY"},"subjects":[{"kind":"ip","value":"203.0.113.7"}]}`,
	` { "payment" : { "transaction_id" : "T1", "amount" : 1250, "time_ms": 1767225600000, "refund": true } } ` + "\r\n",
	`{"subjects":[{"value":"0102\/4711","role":null},{"value":"name/\u5f20\u4e09 \ud83d\ude00"},{"value":"name/张三"}]}`,
	`{"payment":{"amount":0,"mcc":""},"subjects":[],"minSize":"7","explain":false,"facts":null}`,
	`{"subjects":[{"kind":"card","tokens":[{"scope":{},"epoch":1,"token":"AAECAwQFBgcICQoLDA0ODw=="}]}],"scopesVersion":3}`,
	`{"facts":{"score":-12.5e3,"tier":"gold","is_new":true,"age":null,"zero":0,"":""}}`,
	`{"subjects":[{"value":"` + strings.Repeat("x", 20_000) + `"}]}`,
}

var unusualRequests = []string{
	``, `null`, `[]`, `{`, `{} {}`, `{}x`, `{}"`, `{,}`, `{"past":true,}`, `{"past":"true"}`, `{"unknown":1}`,
	`{"minSize":1,"min_size":2}`, `{"minSize":null,"minSize":2}`, `{"minSize":01}`, `{"minSize":"01"}`, `{"minSize":"+1"}`,
	`{"minSize":1e2}`, `{"minSize":1.0}`, `{"minSize":-1}`, `{"minSize":""}`, `{"maxAgeMs":9223372036854775808}`,
	`{"minSize":18446744073709551617}`, `{"minSize":"1 "}`, `{"minSize":"1}`, `{"past":truex}`, `{"past":nul}`, `{"`, "{}\x00",
	`{"payment":{"amount":50.00}}`, `{"payment":{"amount":"50.00"}}`, `{"facts":{"a":01}}`, `{"facts":{"a":1,}}`,
	`{"subjects":[null]}`, `{"subjects":[{},]}`, `{"subjects":{}}`, `{"subjects":[{"value":7}]}`,
	`{"subjects":[{"value":"\ud800"}]}`, `{"subjects":[{"value":"` + "\xff" + `"}]}`, `{"subjects":[{"value":"` + "\n" + `"}]}`,
	`{"subjects":[{"tokens":[{"epoch":4294967296}]}]}`, `{"subjects":[{"tokens":[{"token":"AA-_"}]}]}`,
	`{"facts":{"a":1,"\u0061":2}}`, `{"facts":{"a":[1]}}`, `{"facts":{"a":1e999}}`, `{"facts":{"a":1.}}`, `{"facts":{"\udc00":1}}`,
}

func TestOnlyUsualRequestsAreConverted(t *testing.T) {
	for want, texts := range map[bool][]string{true: usualRequests, false: unusualRequests} {
		for _, text := range texts {
			if _, ok := checkSchema.Convert(nil, []byte(text)); ok != want {
				t.Errorf("%.200s: converted is %v", text, ok)
			}
		}
	}
}

func FuzzConvert(f *testing.F) {
	for _, texts := range [][]string{usualRequests, unusualRequests} {
		for _, text := range texts {
			f.Add([]byte(text))
		}
	}
	f.Fuzz(func(t *testing.T, text []byte) { convertAndCompare(t, checkSchema, &apiv1.CheckRequest{}, text) })
}

func TestEveryFieldIsReadAsByProtojson(t *testing.T) {
	schema := NewSchema((&apiv1.CheckBatchRequest{}).ProtoReflect().Descriptor())
	for seed := range uint64(200) {
		f, batch := newFiller(seed), &apiv1.CheckBatchRequest{}
		f.staysInRange = true
		f.fill(batch.ProtoReflect())
		text, err := protojson.MarshalOptions{Multiline: seed&1 != 0, UseProtoNames: seed&2 != 0, EmitUnpopulated: seed&4 != 0}.Marshal(batch)
		if err != nil || !convertAndCompare(t, schema, batch, text) {
			t.Fatalf("seed %d: %s is not converted (%v)", seed, text, err)
		}
		for range 10 {
			convertAndCompare(t, schema, batch, f.damage(text))
		}
	}
}

// convertAndCompare reports whether text is converted. If it is, protojson must read the same message.
func convertAndCompare(t *testing.T, schema *Schema, like proto.Message, text []byte) bool {
	t.Helper()
	wire, ok := schema.Convert(nil, text)
	if !ok {
		return false
	}
	got, want := like.ProtoReflect().New().Interface(), like.ProtoReflect().New().Interface()
	if err := protojson.Unmarshal(text, want); err != nil {
		t.Fatalf("%q is converted, but protojson says: %v", text, err)
	}
	// The size shows a zero value that was written, by which a node would take an empty payment for a payment.
	if err := proto.Unmarshal(wire, got); err != nil || !proto.Equal(got, want) || len(wire) != proto.Size(want) {
		t.Errorf("%q: got %v in %d bytes (%v), want %v in %d", text, got, len(wire), err, want, proto.Size(want))
	}
	return true
}

func TestOutcomesAreReadAsByProtojson(t *testing.T) {
	schema := NewSchema((&apiv1.ReportOutcomesRequest{}).ProtoReflect().Descriptor())
	for seed := range uint64(100) {
		f, request := newFiller(seed), &apiv1.ReportOutcomesRequest{}
		f.staysInRange = true
		f.fill(request.ProtoReflect())
		text, err := protojson.MarshalOptions{UseProtoNames: seed&1 != 0}.Marshal(request)
		if err != nil || !convertAndCompare(t, schema, request, text) {
			t.Fatalf("seed %d: %s is not converted (%v)", seed, text, err)
		}
		convertAndCompare(t, schema, request, f.damage(text))
	}
}
