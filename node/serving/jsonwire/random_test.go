package jsonwire

import (
	"math"
	"math/rand/v2"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/structpb"
)

// filler sets fields by reflection, so the tests also cover fields that are added later. With seed 0, it sets every
// field to a value other than zero.
type filler struct {
	*rand.Rand
	setsAll      bool
	staysInRange bool // no number is negative or above math.MaxInt64
}

func newFiller(seed uint64) *filler {
	return &filler{Rand: rand.New(rand.NewPCG(seed, 0)), setsAll: seed == 0}
}

func (f *filler) fill(m protoreflect.Message) {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		switch d := fields.Get(i); {
		case !f.setsAll && f.IntN(2) == 0:
		case d.IsMap():
			for _, value := range []any{nil, f.NormFloat64() * 1e20, f.text(), f.IntN(2) == 0} {
				fact, _ := structpb.NewValue(value)
				m.Mutable(d).Map().Set(protoreflect.ValueOf(f.text()).MapKey(), protoreflect.ValueOf(fact.ProtoReflect()))
			}
		case d.IsList():
			list := m.Mutable(d).List()
			for range 1 + f.IntN(3) {
				list.Append(f.valueLike(list.NewElement()))
			}
		default:
			m.Set(d, f.valueLike(m.NewField(d)))
		}
	}
}

func (f *filler) valueLike(zero protoreflect.Value) protoreflect.Value {
	number := []uint64{0, 1, math.MaxInt32, math.MaxUint64, 1 << 63, f.Uint64() >> f.IntN(64)}[f.IntN(6)]
	if f.setsAll {
		number |= 1
	}
	if f.staysInRange {
		number &= math.MaxInt64
	}
	switch value := zero.Interface().(type) {
	case protoreflect.Message:
		f.fill(value)
		return zero
	case bool:
		return protoreflect.ValueOf(number != 0)
	case int32:
		return protoreflect.ValueOf(int32(number))
	case int64:
		return protoreflect.ValueOf(int64(number))
	case uint32:
		return protoreflect.ValueOf(uint32(number))
	case uint64:
		return protoreflect.ValueOf(number)
	case string:
		return protoreflect.ValueOf(f.text())
	case []byte:
		return protoreflect.ValueOf([]byte(f.text()))
	}
	panic("a field has a new type; add it to this package and to this function")
}

func (f *filler) text() string {
	var text strings.Builder
	for range f.IntN(5) {
		parts := []string{"allow", string(rune(f.IntN(128))), `"`, `\`, "<&>/", "张三\u2028😀", strings.Repeat("x", f.IntN(140))}
		text.WriteString(parts[f.IntN(len(parts))])
	}
	if f.setsAll {
		text.WriteString("a")
	}
	return text.String()
}

// damage returns a copy of data with one byte replaced or with its end cut off.
func (f *filler) damage(data []byte) []byte {
	const likely = "\x00\x01\x80\xff \n\"\\,:{}[]0-.en"
	at := f.IntN(len(data) + 1)
	damaged := append([]byte(nil), data[:at]...)
	if at == len(data) || f.IntN(8) == 0 {
		return damaged
	}
	return append(append(damaged, likely[f.IntN(len(likely))]), data[at+1:]...)
}
