package apiv1

// ShortAnswersHeader is the gRPC metadata key that a CheckStream caller sets to request
// short answers. Its value does not matter. A short answer omits root and rules_hash if they are
// unchanged since the last full answer on the stream.
const ShortAnswersHeader = "risknet-short-answers"

// AnswerRestorer fills in the fields that short answers omit; see [ShortAnswersHeader]. Each stream
// needs its own. The zero value is ready to use.
type AnswerRestorer struct {
	root, rulesHash []byte // of the last full answer
}

// Restore fills in the omitted fields of each answer in m. Call it for every message of the stream,
// in order. The hashes are not copied, so several answers may refer to the same memory.
func (r *AnswerRestorer) Restore(m *CheckBatchResponse) {
	for _, answer := range m.Checks {
		switch {
		case len(answer.Root) > 0:
			r.root, r.rulesHash = answer.Root, answer.RulesHash
		case answer.Advice != "": // an error has no advice
			answer.Root, answer.RulesHash = r.root, r.rulesHash
		}
	}
}
