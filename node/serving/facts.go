package serving

import (
	"math"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/types/known/structpb"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// requestFacts holds the own facts of a request, each as text. It is reused for the next request.
type requestFacts struct {
	list   []risk.Fact
	digits []byte // the texts of numbers point into it
}

// unreadableValue stands for NaN, an infinity, a list or an object. No declaration accepts it.
const unreadableValue = "?"

func (f *requestFacts) reset() { f.list, f.digits = f.list[:0], f.digits[:0] }

// add decodes one entry of CheckRequest.facts.
func (f *requestFacts) add(entry []byte) error {
	if len(f.list) == risk.MaxFacts {
		return &fieldError{"facts", risk.ErrTooManyFacts}
	}
	var fact risk.Fact
	var fields fieldReader
	fields.start("FactsEntry", entry)
	for fields.next() {
		switch fields.number {
		case 1:
			fact.Name = fields.text()
		case 2:
			fact.Value = f.valueText(fields.bytes())
		default:
			fields.failUnknownField()
		}
	}
	f.list = append(f.list, fact)
	return fields.err
}

// valueText decodes a google.protobuf.Value. Null becomes the empty text.
func (f *requestFacts) valueText(value []byte) string {
	const (
		nullTag   = 1<<3 | byte(protowire.VarintType)
		numberTag = 2<<3 | byte(protowire.Fixed64Type)
		stringTag = 3<<3 | byte(protowire.BytesType)
		boolTag   = 4<<3 | byte(protowire.VarintType)
	)
	if len(value) == 0 {
		return ""
	}
	if _, _, size := protowire.ConsumeField(value); size != len(value) {
		return unreadableValue
	}
	switch tag, data := value[0], value[1:]; tag {
	case nullTag:
		return ""
	case numberTag:
		bits, _ := protowire.ConsumeFixed64(data)
		return f.numberText(math.Float64frombits(bits))
	case stringTag:
		text, _ := protowire.ConsumeBytes(data)
		return unsafeString(text)
	case boolTag:
		flag, _ := protowire.ConsumeVarint(data)
		return strconv.FormatBool(flag != 0)
	}
	return unreadableValue
}

// numberText keeps a fraction, because a declared word may be 2.1.
func (f *requestFacts) numberText(number float64) string {
	const largestExact = 1 << 53
	start := len(f.digits)
	switch {
	case math.IsNaN(number) || math.IsInf(number, 0):
		return unreadableValue
	case number == math.Trunc(number) && math.Abs(number) <= largestExact:
		f.digits = strconv.AppendInt(f.digits, int64(number), 10)
	default:
		f.digits = strconv.AppendFloat(f.digits, number, 'g', -1, 64)
	}
	return unsafeString(f.digits[start:])
}

// addRedisFact adds the argument facts.NAME=VALUE to a request.
func addRedisFact(req *apiv1.CheckRequest, name, value string) error {
	if req.Facts[name] != nil {
		return problem.Errorf("facts.%s: specified twice; remove one value", name)
	}
	if req.Facts == nil {
		req.Facts = map[string]*structpb.Value{}
	}
	req.Facts[name] = structpb.NewStringValue(value)
	return nil
}
