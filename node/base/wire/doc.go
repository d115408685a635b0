// Package wire provides a node's gRPC codec, and converts between the types of package risk and the
// messages of api/v1. Check requests are an exception: package serving decodes them itself, for
// speed.
package wire
