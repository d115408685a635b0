package wire

import (
	"testing"

	"google.golang.org/protobuf/encoding/protowire"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestUnknownFieldsAreRefused(t *testing.T) {
	m := &apiv1.Override{}
	if err := KnownFieldsOnly(m, (*apiv1.Payment)(nil)); err != nil {
		t.Fatal(err)
	}
	m.ProtoReflect().SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 999, protowire.VarintType), 1))
	if err := KnownFieldsOnly(m); err == nil {
		t.Error("an unknown field was accepted")
	}
}
