package sim

// This file keeps the names of earlier releases working.

// Deprecated: Use [Switch.SetUnresponsive].
func (s *Switch) Dark(name string, dark bool) { s.SetUnresponsive(name, dark) }
