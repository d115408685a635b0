// Package serving answers payment checks from gRPC and Redis clients. It decodes the request,
// converts identifiers to tokens (keyed hashes), gets the verdict from package check, and encodes
// the answer. It sheds load when overloaded. It can also answer from an earlier state of the
// network; see [Historical].
//
// A [Service] accesses the rest of the node only through its [Config]. [Keys] holds the token keys,
// and [AnswerUsage] says how the institution may use answers. Both contain copies of replicated data,
// which the node keeps up to date.
package serving
