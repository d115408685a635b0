// Package testnet makes a whole network on one machine: its CA, its keys, its
// nodes and their first commands. The same plan runs as processes for people
// and scripts ([Processes]) and inside one process for tests and the demo
// ([Local]). Every part is the real one: TLS, disks, raft.
//
// It is never imported by a node.
//
// This package is kept working, but is not meant for new programs. They use ask, client and api/v1,
// and the types that those three expose.
package testnet
