// Package examples contains programs in several languages that query a node before authorizing a
// payment. They are meant to be copied, and are explained in docs/integrate. The tests run
// every program against a real network:
//
//	go test -tags examples ./examples
package examples
