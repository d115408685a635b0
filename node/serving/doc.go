// Package serving answers payment checks from gRPC and Redis clients. It decodes the request,
// converts identifiers to tokens (keyed hashes), gets the verdict from package check, and encodes
// the answer. It sheds load when overloaded. It can also answer from an earlier state of the
// network; see [Historical].
//
// A [Service] accesses the rest of the node only through its [Config]. [Keys] holds the token keys,
// and [AnswerUsage] says how the institution may use answers. Both contain copies of replicated data,
// which the node keeps up to date.
//
// # Overload
//
// A gRPC connection has one reader, so the node can see its queue (loadshedding.go). JSON requests wait
// unseen, in the kernel and in Go's run queue. So jsonqueue.go reconstructs their queue from the kernel's
// arrival times, on Linux only. It rejects at most one check in two, because callers that retry at once could
// otherwise keep the node busy with rejections alone.
//
// # Fast path
//
// question.go reads requests without generated code. FuzzRequest compares it with the code that is generated
// from the .proto files.
//
// The node does not use fasthttp, because it is no faster than package keepalive, and does not notify a
// long-poll handler that its caller has disconnected.
//
// # Adding a Redis command
//
// Add a case for the command to Redis.answer(), and add the command's name to queueableCommands and to the
// message in unknownCommand(). If the command is a lookup, give each of its errors one of the classes in
// node/serving/rediserrors.go. Describe the command in docs/integrate/redis.md.
package serving
