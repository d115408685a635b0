// Package wire provides a node's gRPC codec, and converts between the types of package risk and the
// messages of api/v1. Check requests are an exception: package serving decodes them itself, for
// speed.
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package wire
