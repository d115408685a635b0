package apiv1

import "google.golang.org/protobuf/reflect/protoreflect"

// The first release registered its .proto files as v1/*.proto. They were renamed, because a program
// that registers two files with the same name panics at startup. These variables preserve the old
// Go names of the descriptors.
var (
	File_v1_check_proto   protoreflect.FileDescriptor
	File_v1_common_proto  protoreflect.FileDescriptor
	File_v1_network_proto protoreflect.FileDescriptor
)

// Init functions run in file name order. This file's name starts with z so that this function runs
// after the generated files have set their descriptors.
func init() {
	File_v1_check_proto, File_v1_common_proto, File_v1_network_proto = File_risknet_v1_check_proto, File_risknet_v1_common_proto, File_risknet_v1_network_proto
}
