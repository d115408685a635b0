package apiv1

// ShortAnswersHeader is the key of the gRPC metadata with which a caller of CheckStream asks for
// short answers. Its value does not matter. A short answer omits root and rules_hash if they are
// unchanged since the last full answer in the same batch. Older nodes ignore the header.
const ShortAnswersHeader = "risknet-short-answers"

// RestoreShortAnswers fills in the fields that short answers leave out; see [ShortAnswersHeader].
// The values are not copied, so several answers may refer to the same memory.
func (m *CheckBatchResponse) RestoreShortAnswers() {
	var lastFull *CheckResponse
	for _, answer := range m.Checks {
		switch {
		case len(answer.Root) > 0:
			lastFull = answer
		case answer.Advice != "" && lastFull != nil: // an error has no advice
			answer.Root, answer.RulesHash = lastFull.Root, lastFull.RulesHash
		}
	}
}
