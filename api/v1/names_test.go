package apiv1_test

import (
	"errors"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// A program that imports this package may have its own v1/common.proto. If this package registered
// the same file name, that program would panic at startup.
func TestProtoFileNamesDoNotCollide(t *testing.T) {
	for genericPath, file := range map[string]protoreflect.FileDescriptor{"v1/check.proto": apiv1.File_v1_check_proto, "v1/common.proto": apiv1.File_v1_common_proto, "v1/network.proto": apiv1.File_v1_network_proto} {
		if _, err := protoregistry.GlobalFiles.FindFileByPath(genericPath); !errors.Is(err, protoregistry.NotFound) {
			t.Errorf("%s is registered by this package: %v", genericPath, err)
		}
		if file == nil || file.Path() != "risknet/"+genericPath {
			t.Errorf("the descriptor of %s is %v", genericPath, file)
		}
	}
}
