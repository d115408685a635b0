package risk

// LookupOutcome returns the first outcome of a command, or nil if the command has no leaf. The state keeps
// outcomes only until the command's not-after time. After this time, LookupOutcome returns an error if
// there is no outcome.
func LookupOutcome(st State, id Hash, notAfter int64) (*CommandOutcome, error) {
	s := &stateMachine{State: st}
	if err := s.loadTime(0); err != nil {
		return nil, err
	}
	if found, err := s.loadOutcome(id); found != nil || err != nil {
		return found, err
	}
	if notAfter < s.now {
		return nil, refuse(TooOld, "not_after", "passed %d s ago on the network's clock, so the outcome of the command may be forgotten; look for it in the ledger", (s.now-notAfter)/1000)
	}
	return nil, nil
}
