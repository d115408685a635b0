// Package node implements a risknet node, the server that an institution runs to take part in the
// network.
//
// A node runs the mutual TLS servers, forwards commands to the leader, tracks how fresh its data is,
// and manages startup and shutdown. Other packages do the rest:
//
//   - risk defines the effect of each command.
//   - check determines the result of a payment check.
//   - serving answers check requests. See checks.go and redis.go for its dependencies.
//   - store, check and consensus are independent of each other. They are connected by view.go and
//     package statemachine.
//
// Each component of a node, such as recovery or replication, owns its state. Node opens, runs and
// closes the components.
//
// [New] opens a node, and [Node.Run] runs it until its context is done. Call each once. The other
// methods may be called from any goroutine.
package node
