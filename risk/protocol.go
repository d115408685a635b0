package risk

// validateProtocol refuses commands and items that the network's protocol version does not support
// yet. It reports them as malformed, because older programs cannot decode them and all nodes must
// reach the same result.
func (s *stateMachine) validateProtocol() error {
	if s.net == nil {
		return nil
	}
	kind := s.cmd.Params.Kind()
	if s.net.Protocol < kind.Protocol() {
		return refuse(Malformed, "command", "is of kind %d, which protocol %d does not know; raise the protocol first", kind, s.net.Protocol)
	}
	// Older protocols have no encoding for [Policy.RestThreshold].
	if p, ok := s.cmd.Params.(*SetPolicy); ok && p.Policy.RestThreshold != 0 && s.net.Protocol < firstProtocolWithRest {
		return refuse(Malformed, "command", "sets the policy field \"rest\", which protocol %d does not know; raise the protocol first", s.net.Protocol)
	}
	if p, ok := s.cmd.Params.(*Listings); ok && *p != (Listings{}) && s.net.Protocol < firstProtocolWithImportMarks {
		return refuse(Malformed, "command", "names an import, which protocol %d does not know; raise the protocol first", s.net.Protocol)
	}
	for i := range s.cmd.Items {
		if op := s.cmd.Items[i].Op; s.net.Protocol < op.Protocol() {
			return refuse(Malformed, "command", "has an item of operation %d, which protocol %d does not know; raise the protocol first", op, s.net.Protocol)
		}
	}
	return nil
}
