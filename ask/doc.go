// Package ask lets a payment system ask its institution's risknet node whether a payment may
// proceed. It depends on only three other modules, and not on gRPC or the rule engine.
//
//	node, err := ask.Open("profile.yaml")
//	answer, err := node.Check(ctx, ask.Payment{
//		TransactionID: "T-1", Amount: 9900, Currency: "CNY",
//		Subjects: []ask.Subject{ask.Payee("merchant", "0102/4711")},
//	})
//	switch {
//	case err == nil && answer.AdvisoryOnly:
//		// your institution is not live yet: only log the advice
//	case err == nil && answer.Authorize():
//		// authorize, and pay the merchant later if answer.Settlement is set
//	default:
//		// verify the payer, or do what answer.Advice says
//	}
//
// Requests carry identifiers in plain text, and the node converts them to keyed hashes. The client
// therefore sends a request only to a node whose certificate belongs to the same institution.
//
// An institution that runs no node must use package client, which hashes identifiers locally.
// Package client is also faster above a few thousand checks a second.
package ask
