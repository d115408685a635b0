package apiv1_test

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A program that imports this package may have its own v1/common.proto. If this package registered
// the same file name, that program would panic at startup.
func TestProtoFileNamesDoNotCollide(t *testing.T) {
	protoregistry.GlobalFiles.RangeFilesByPackage("risknet.v1", func(file protoreflect.FileDescriptor) bool {
		if !strings.HasPrefix(file.Path(), "risknet/") {
			t.Errorf("%s is registered by this package", file.Path())
		}
		return true
	})
	if path := apiv1.File_risknet_v1_common_proto.Path(); path != "risknet/v1/common.proto" {
		t.Errorf("common.proto is registered as %s", path)
	}
}
