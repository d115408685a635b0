// Package connect serves unary gRPC methods as JSON over HTTP, using the Connect protocol. A
// request is POST /SERVICE/METHOD with a protobuf JSON body, so both curl and standard Connect
// clients work.
//
// Calls go through the same handler, codec and interceptors as gRPC calls. Unknown fields are
// rejected.
package connect
