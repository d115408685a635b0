// Package examples contains programs in several languages that query a node before authorizing a
// payment. They are meant to be copied, and are explained in docs/integrate. The tests run
// every program against a real network:
//
//	go test -tags examples ./examples
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package examples
